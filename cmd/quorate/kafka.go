package main

// This file has the command kafka, and the flags by which its subcommands select the builds of Kafka to run.

import (
	"errors"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/checker/command"
	"github.com/quorate/quorate/internal/kafkatest"
)

func newKafka() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "kafka",
		Short: "Test Apache Kafka's own Raft code against the specification",
		Long: `Run Kafka's KafkaRaftClient and controller, with their real log and wire format, on a virtual clock
and network, and validate every step against the specification. No socket is opened.

A BUILD is a release such as 4.1.0, or latest, which Maven downloads; or a directory with a Kafka
distribution, jars, classes or a built source tree. Join several as in a class path to put
patched classes first: out/classes:4.1.0. A JDK, 25 or later, is needed.`,
	}
	cmd.AddCommand(newKafkaTest(), newKafkaPlay(), newKafkaBugs(), newKafkaSteer(), newKafkaCheck())
	return cmd
}

// kafkaFlags holds the flags of the commands that run Kafka.
type kafkaFlags struct {
	with        []string
	environment kafkatest.Environment
	failOnKnown bool
}

func (f *kafkaFlags) register(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringArrayVar(&f.with, "with", nil, "mix in another BUILD, or quorate for this project's replica; may be repeated")
	flags.BoolVar(&f.failOnKnown, "fail-on-known", false, "exit with 1 for known bugs too")
	flags.StringVar(&f.environment.Dir, "tmp", "", "directory for the nodes' files (default: a tmpfs, or the system's temporary directory)")
	flags.StringArrayVar(&f.environment.JavaOptions, "java-option", nil, "pass an option to each JVM, such as a coverage agent; may be repeated")
}

// environments prepares each named build, together with those of -with.
func (f *kafkaFlags) environments(cmd *cobra.Command, builds []string) (list []kafkatest.Environment, err error) {
	const mostBuilds = 10 // a script selects each node's by one digit
	if len(f.with) >= mostBuilds {
		return nil, errors.New("-with: at most nine builds can be mixed in")
	}
	if len(builds) == 0 {
		builds = []string{"latest"}
	}
	for _, build := range builds {
		e := f.environment
		for _, name := range append([]string{build}, f.with...) {
			software, err := kafkatest.Prepare(command.Context(cmd), name, cmd.ErrOrStderr())
			if err != nil {
				return nil, err
			}
			e.Software = append(e.Software, software)
		}
		list = append(list, e)
	}
	return list, nil
}
