package main

// This file writes the reports of doctor and metadata check, as text, JSON or HTML.

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/checker/command"
)

// reportFlags select the format and the destination of a report.
type reportFlags struct {
	format, file string
	asJSON       bool
}

func (o *reportFlags) register(cmd *cobra.Command) {
	f := cmd.Flags()
	f.StringVar(&o.format, "format", "text", "text, json, or html (a page with a timeline)")
	f.BoolVar(&o.asJSON, "json", false, "short for -format json")
	f.StringVarP(&o.file, "output", "o", "", "write to this file")
	command.Complete(cmd, "format", command.Fixed("text", "json", "html"))
}

func (o *reportFlags) validate(name string) error {
	if o.asJSON {
		o.format = "json"
	}
	if o.format != "text" && o.format != "json" && o.format != "html" {
		return fmt.Errorf("%s: -format %s: use text, json or html", name, o.format)
	}
	return nil
}

func (o *reportFlags) write(cmd *cobra.Command, r interface {
	WriteText(io.Writer) error
	WriteHTML(io.Writer) error
}) error {
	return writeTo(cmd.OutOrStdout(), o.file, func(w io.Writer) error {
		switch o.format {
		case "text":
			return r.WriteText(w)
		case "html":
			return r.WriteHTML(w)
		}
		e := json.NewEncoder(w)
		e.SetIndent("", "  ")
		return e.Encode(r)
	})
}

// writeTo writes to a file, or to w if none is named.
func writeTo(w io.Writer, file string, write func(io.Writer) error) error {
	if file == "" {
		return write(w)
	}
	f, err := os.Create(file)
	if err != nil {
		return err
	}
	return errors.Join(write(f), f.Close())
}
