package command

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/internal/shared/version"
)

func (p *Program) version() *cobra.Command {
	return &cobra.Command{
		Use:     "version",
		Short:   "Print the version",
		Example: "  " + p.Name + " version",
		GroupID: GroupOther,
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			_, err := fmt.Fprintln(cmd.OutOrStdout(), p.Name, version.OfProgram())
			return err
		},
	}
}
