package main

// This file has the command doctor: it opens the inputs, sets up the probe of live nodes, and prints the report of
// package doctor.

import (
	"errors"
	"fmt"
	"net"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/checker/command"
	"github.com/quorate/quorate/impl/config"
	"github.com/quorate/quorate/internal/doctor"
	"github.com/quorate/quorate/internal/node/client"
	"github.com/quorate/quorate/internal/shared/bundle"
)

func newDoctor() *cobra.Command {
	var out reportFlags
	var controllers, brokers, clientFile, controllerFile string
	var timeout time.Duration
	var allSegments bool
	cmd := &cobra.Command{
		Use:   "doctor [PATH...]",
		Short: "Find out why a KRaft cluster is broken, and what to do next",
		Long: `Name the cause of a broken KRaft cluster, with the evidence and the next step.

Give any mix of logs (of Kafka's controllers and brokers, or of kraftd), configurations, data
directories, and zip or tar archives of them. "-" is standard input, for pasted lines. With
-bootstrap-server or -bootstrap-controller, the running nodes are queried too. Nothing is changed.
See docs/doctor.md.

Exit codes: 0 the quorum and its metadata are healthy, 1 a cause or a symptom was found, 2 usage,
3 not enough evidence.`,
		Example: `  quorate doctor support-bundle.zip
  quorate doctor /var/log/kafka /var/lib/kafka/data /etc/kafka/server.properties
  kubectl logs my-cluster-controller-3 | quorate doctor -
  quorate doctor -bootstrap-server 10.0.0.4:9092
  quorate doctor -bootstrap-controller 10.0.0.1:9093,10.0.0.2:9093,10.0.0.3:9093
  quorate doctor -format html -o report.html support-bundle.zip`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := out.validate("doctor"); err != nil {
				return err
			}
			probe, err := newProbe(controllers, brokers, clientFile, controllerFile, timeout)
			if err != nil {
				return fmt.Errorf("doctor: %w", err)
			}
			if len(args) == 0 && probe == nil {
				if isDevice(os.Stdin) {
					return errors.New(`doctor: no input: give logs, data directories or an archive, "-" to paste lines, -bootstrap-server or -bootstrap-controller`)
				}
				args = []string{"-"}
			}
			progress := progressLine{w: cmd.ErrOrStderr()}
			files, err := bundle.Open(args, progress.add)
			if err != nil {
				progress.end()
				return err
			}
			defer files.Close()
			var options []doctor.Option
			if allSegments {
				options = append(options, doctor.AllSegments)
			}
			r := doctor.Examine(cmd.Context(), files, probe, options...)
			progress.end()
			if out.file == "" {
				r.Width = terminalWidth(cmd.OutOrStdout())
			}
			if err := out.write(cmd, r); err != nil {
				return err
			}
			return map[doctor.Verdict]error{doctor.Broken: command.Violated, doctor.Inconclusive: command.Limit}[r.Verdict]
		},
	}
	f := cmd.Flags()
	f.StringVar(&controllers, "bootstrap-controller", "", "also query the controllers at these `HOST:PORT`s, separated by commas")
	f.StringVar(&brokers, "bootstrap-server", "", "also query the brokers at these `HOST:PORT`s, separated by commas, and those that they advertise")
	f.StringVar(&clientFile, "command-config", "", "properties `FILE` with security.protocol, ssl.* and sasl.* keys, or a node's configuration file")
	f.StringVar(&controllerFile, "controller-config", "", "such a `FILE` for the controllers, if they need another login than the brokers")
	f.DurationVar(&timeout, "timeout", 10*time.Second, "how long to wait for a leader, and for each response")
	f.BoolVar(&allSegments, "all-segments", false, "validate all segments of the partitions, and not only the smallest 256 MiB")
	out.register(cmd)
	return cmd
}

// newProbe returns the probe that the flags describe, or nil.
func newProbe(controllers, brokers, clientFile, controllerFile string, timeout time.Duration) (*doctor.Probe, error) {
	if controllers == "" && controllerFile != "" {
		return nil, errors.New("-controller-config needs -bootstrap-controller")
	}
	if controllers == "" && brokers == "" {
		if clientFile != "" {
			return nil, errors.New("-command-config needs -bootstrap-controller or -bootstrap-server")
		}
		return nil, nil
	}
	p := &doctor.Probe{Timeout: timeout}
	var err error
	if p.Addresses, err = splitAddresses("-bootstrap-controller", controllers); err != nil {
		return nil, err
	}
	if p.Brokers, err = splitAddresses("-bootstrap-server", brokers); err != nil {
		return nil, err
	}
	if clientFile != "" {
		if p.Dialer, err = loadDialer(clientFile); err != nil {
			return nil, err
		}
	}
	if controllerFile != "" {
		dialer, err := loadDialer(controllerFile)
		if err != nil {
			return nil, err
		}
		p.ControllerDialer = &dialer
	}
	return p, nil
}

func loadDialer(file string) (client.Dialer, error) {
	c, err := config.LoadClient(file)
	if err != nil {
		return client.Dialer{}, err
	}
	return client.NewDialer(c)
}

func splitAddresses(flag, list string) (all []string, err error) {
	if list == "" {
		return nil, nil
	}
	for address := range strings.SplitSeq(list, ",") {
		address = strings.TrimSpace(address)
		if host, port, err := net.SplitHostPort(address); err != nil || host == "" || port == "" {
			return nil, fmt.Errorf("%s: %q is not HOST:PORT", flag, address)
		}
		all = append(all, address)
	}
	return all, nil
}
