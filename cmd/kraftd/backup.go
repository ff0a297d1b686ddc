package main

import (
	"flag"
	"fmt"
	"io"

	"github.com/quorate/quorate/impl/recovery"
)

const backupHelp = `Usage: kraftd backup -config FILE -out DIR
       kraftd backup -verify DIR

Copies the metadata log of a node, which may be running, to a new directory, and verifies the
copy. The node may be a controller or a broker, of Kafka or of kraftd. The copy holds the
cluster's secrets. Restore it with kraftd recover -from DIR. See docs/recovery.md.

Exit codes: 0 the backup is intact, 1 it is damaged or was not made, 2 usage.

`

func backup(args []string, stdout, stderr io.Writer) error {
	flags := flag.NewFlagSet("backup", flag.ContinueOnError)
	file := flags.String("config", "", "the node's configuration `file`")
	out := flags.String("out", "", "the `directory` for the backup, which must be new or empty")
	verify := flags.String("verify", "", "check every record of the backup in this `directory`")
	if err := parse(flags, args, backupHelp, stderr); err != nil {
		return err
	}
	if flags.NArg() > 0 || (*out == "") == (*verify == "") {
		return usagef("give either -config and -out, or -verify")
	}
	c, err := backUpOrVerify(*file, *out, *verify)
	if err != nil {
		return err
	}
	fmt.Fprintf(stdout, "%s is intact: offsets %d to %d, last epoch %d", c.Dir, c.Start, c.End, c.LastEpoch)
	if c.Topics >= 0 {
		fmt.Fprintf(stdout, ", topics: %d", c.Topics)
	}
	fmt.Fprintln(stdout)
	for _, note := range c.Notes {
		fmt.Fprintln(stdout, "note:", note)
	}
	return nil
}

func backUpOrVerify(file, out, verify string) (recovery.Copy, error) {
	if verify != "" {
		return recovery.Verify(verify)
	}
	_, cfg, err := loadNode(file)
	if err != nil {
		return recovery.Copy{}, err
	}
	return recovery.Backup(cfg, out)
}
