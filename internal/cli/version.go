package cli

import (
	"fmt"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/version/build"
)

func versionLine() string {
	return fmt.Sprintf("drey %s, %s %s/%s", build.Label(), runtime.Version(), runtime.GOOS, runtime.GOARCH)
}

func (c *command) version() *cobra.Command {
	return &cobra.Command{
		Use: "version", Short: "Print the version", Args: arguments(),
		RunE: func(*cobra.Command, []string) error {
			_, err := fmt.Fprintln(c.Out, versionLine())
			return err
		},
	}
}

// versionFlag adds --version to the root command. It takes precedence over other arguments.
func versionFlag(root *cobra.Command) {
	root.InitDefaultHelpFlag() // help lists it first
	wanted := root.Flags().BoolP("version", "v", false, "version for "+root.Name())
	check, run := root.Args, root.RunE
	root.Args = func(cmd *cobra.Command, args []string) error {
		if *wanted {
			return nil
		}
		return check(cmd, args)
	}
	root.RunE = func(cmd *cobra.Command, args []string) error {
		if *wanted {
			_, err := fmt.Fprintln(cmd.OutOrStdout(), versionLine())
			return err
		}
		return run(cmd, args)
	}
}

// versionFirst drops the positional arguments after a leading --version, so that none is taken for a command.
func versionFirst(args []string) []string {
	if len(args) == 0 || args[0] != "--version" && args[0] != "-v" {
		return args
	}
	return slices.DeleteFunc(slices.Clone(args), func(a string) bool { return !strings.HasPrefix(a, "-") })
}

// identity says which program this is, for the run directory.
func (p *Program) identity() store.Program {
	if p.user != nil {
		return *p.user
	}
	id := store.Program{Name: p.Name, BuiltIn: p.BuiltIn}
	if info, ok := debug.ReadBuildInfo(); ok && info.Path != "command-line-arguments" {
		id.ImportPath = info.Path
	}
	return id
}
