package main

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/drey-sampler/drey/internal/cli"
	"github.com/drey-sampler/drey/internal/cli/languages"
	"github.com/drey-sampler/drey/internal/settings"
)

const cliIntroduction = `# CLI reference

This page has the help text of every command, flag and kernel. [Using the command line](command-line.md) explains the
conventions that the commands share, and [JSON output](json-output.md) what they print for other programs.
`

// cliPages returns the page with everything that drey's help prints.
func cliPages(string) (pages, error) {
	p := &helpPage{drey: cli.Drey(cli.Daemons{}, nil)}
	p.drey.Languages = languages.All()
	p.WriteString(cliIntroduction)
	p.section("## Commands", "help", "all")
	p.commands(p.drey.Commands())
	p.section("## All flags of run", "help", "flags")
	p.section("## Kernels", "help", "kernel")
	for _, k := range settings.KernelTable() {
		if !k.Variational {
			p.section("### Kernel "+k.Name, "help", "kernel", k.Name)
		}
	}
	return pages{"cli.md": p.String()}, p.err
}

// helpPage collects help texts, and keeps the first error.
type helpPage struct {
	strings.Builder
	drey *cli.Program
	err  error
}

// commands adds a section for each visible command below parent, depth first.
func (p *helpPage) commands(parent *cobra.Command) {
	for _, c := range parent.Commands() {
		if c.IsAvailableCommand() {
			path := strings.Fields(c.CommandPath())[1:]
			p.section("### "+strings.Join(path, " "), append(path, "--help")...)
			p.commands(c)
		}
	}
}

// section adds a heading, and the output of drey for the arguments.
func (p *helpPage) section(heading string, args ...string) {
	var out strings.Builder
	line := "drey " + strings.Join(args, " ")
	status := p.drey.Run(context.Background(), args, cli.Streams{Out: &out, Err: &out})
	if status != cli.ExitDone && p.err == nil {
		p.err = fmt.Errorf("%s: exit status %d: %s", line, status, &out)
	}
	fmt.Fprintf(p, "\n%s\n\n```\n$ %s\n%s\n```\n", heading, line, strings.TrimSpace(out.String()))
}
