package cli

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/drey-sampler/drey/internal/text/screen"
)

// Groups of commands in help, by cobra's GroupID.
const (
	modelGroup   = "model"
	checkGroup   = "closer"
	clusterGroup = "cluster"
)

var groups = []struct{ id, title string }{
	{modelGroup, "Fitting a model"}, {checkGroup, "Checking"}, {clusterGroup, "Clusters"}, {"", "Other"},
}

// grouped assigns commands to a help group, and wraps their long descriptions to the width of a terminal.
func grouped(id string, commands ...*cobra.Command) []*cobra.Command {
	for _, c := range commands {
		c.GroupID = id
		var lines []string
		for line := range strings.Lines(c.Long) {
			lines = append(lines, screen.Wrap(line, screen.Columns)...)
		}
		c.Long = strings.Join(lines, "\n")
	}
	return commands
}

// examples returns the examples in the root command's help.
func examples(p *Program) string {
	if !p.BuiltIn {
		return fmt.Sprintf("  %[1]s run --chains 8\n  %[1]s summary --sort r_hat\n  %[1]s predict runs/DIR", p.Name)
	}
	return fmt.Sprintf("  %[1]s run eight-schools          sample a built-in model\n"+
		"  %[1]s summary --sort r_hat       summarise the latest run, worst R-hat first\n"+
		"  %[1]s init line; %[1]s run line   create and sample your own model", p.Name)
}

// writeUsage writes the usage part of a command's help, for a terminal of standard width. It avoids cobra's templates:
// text/template calls methods by name, which keeps the linker from dropping any unused method.
func writeUsage(cmd *cobra.Command) error {
	var b strings.Builder
	switch {
	case !cmd.HasAvailableSubCommands() || cmd.Name() == submitCommand:
		fmt.Fprintf(&b, "Usage: %s\n\n", cmd.UseLine())
		if cmd.Example != "" {
			fmt.Fprintf(&b, "Examples:\n%s\n\n", cmd.Example)
		}
		if cmd.Name() == "run" {
			writeRunFlags(&b, cmd)
			break
		}
		own, shared := ownFlags(cmd)
		writeFlags(&b, own)
		if len(shared) > 0 {
			fmt.Fprintf(&b, "\nMore flags, explained by %s help flags:\n", cmd.Root().Name())
			writeWrapped(&b, shared)
		}
	case cmd.HasParent():
		fmt.Fprintf(&b, "Usage: %s COMMAND [flags]\n\nCommands:\n", cmd.CommandPath())
		describe(&b, cmd.Commands())
		fmt.Fprintf(&b, "\n%s COMMAND --help shows the flags of a command.\n", cmd.CommandPath())
	default:
		fmt.Fprintf(&b, "Usage: %[1]s COMMAND [flags]; %[1]s help all lists the commands\n", cmd.CommandPath())
		for i, g := range groups {
			list := slices.DeleteFunc(slices.Clone(cmd.Commands()), func(c *cobra.Command) bool { return c.GroupID != g.id || !c.IsAvailableCommand() })
			if i == 0 {
				fmt.Fprintf(&b, "%s:\n", g.title)
				describe(&b, list)
				continue
			}
			var names []string
			for _, c := range list {
				names = append(names, c.Name())
			}
			if len(names) > 0 {
				b.WriteString(screen.Hang(g.title+": "+strings.Join(names, ", ")+"\n", screen.Columns))
			}
		}
		fmt.Fprintf(&b, "\nExamples:\n%s\n", cmd.Example)
	}
	_, err := io.WriteString(cmd.OutOrStderr(), b.String())
	return err
}

// A command that shares manyFlags or more flags with run only names them in its help.
const manyFlags = 10

// ownFlags returns the flags that a command's help explains, and the names of those that it leaves to drey help flags.
func ownFlags(cmd *cobra.Command) (own *pflag.FlagSet, of []string) {
	own = pflag.NewFlagSet(cmd.Name(), pflag.ContinueOnError)
	own.SortFlags = cmd.LocalFlags().SortFlags
	run, _, err := cmd.Root().Find([]string{"run"})
	cmd.LocalFlags().VisitAll(func(f *pflag.Flag) {
		if err == nil && run != cmd && !f.Hidden && f.Name != "help" {
			if r := run.Flags().Lookup(f.Name); r != nil && r.Usage == f.Usage && r.DefValue == f.DefValue {
				of = append(of, "--"+f.Name)
				return
			}
		}
		own.AddFlag(f)
	})
	if len(of) < manyFlags {
		return cmd.LocalFlags(), nil
	}
	return own, of
}

// describe writes one line for each command.
func describe(b *strings.Builder, commands []*cobra.Command) {
	width := 0
	for _, c := range commands {
		width = max(width, len(c.Name()))
	}
	for _, c := range commands {
		if c.IsAvailableCommand() {
			fmt.Fprintf(b, "  %-*s  %s\n", width, c.Name(), c.Short)
		}
	}
}

// describeAll writes all commands, by group.
func describeAll(b *strings.Builder, root *cobra.Command) {
	for i, g := range groups {
		fmt.Fprintf(b, "%s%s:\n", "\n"[:min(i, 1)], g.title)
		describe(b, slices.DeleteFunc(slices.Clone(root.Commands()), func(c *cobra.Command) bool { return c.GroupID != g.id }))
	}
}

// headings maps the first flag of each section of a long list to the section's title.
var headings = map[string]string{
	"data": "Model and data", "chains": "Run length", "guide": "Guide", "guide-start": "Optimisation", "kernel": "Sampler",
	"max-tree-depth": "Kernel-specific (see help kernel NAME)", "metric": "Warmup and initialisation",
	"save-warmup": "Storage and memory", "json": "Output", "stop-rhat": "Stopping rules", "each": "Other", "cluster": "Cluster",
}

const (
	longList  = 15 // a list of this many flags has headings
	nameWidth = 29 // of the column of names; after a longer name the description starts on the next line
)

// writeFlags writes flags with their descriptions.
func writeFlags(b *strings.Builder, flags *pflag.FlagSet) {
	n := 0
	flags.VisitAll(func(f *pflag.Flag) {
		if !f.Hidden {
			n++
		}
	})
	hasSections := n >= longList && !flags.SortFlags // the alphabet would put flags under the wrong headings
	if !hasSections {
		b.WriteString("Flags:\n")
	}
	first := true
	flags.VisitAll(func(f *pflag.Flag) {
		if f.Hidden {
			return
		}
		title := headings[f.Name]
		if hasSections && (title != "" || first) {
			title = cmp.Or(title, "Flags")
			if !first {
				b.WriteByte('\n')
			}
			b.WriteString(title + ":\n")
		}
		first = false
		writeFlag(b, f)
	})
}

// writeFlag writes a flag's name and its description in two columns.
func writeFlag(b *strings.Builder, f *pflag.Flag) {
	value, usage := flagText(f)
	name := "  --" + f.Name
	if f.Shorthand != "" {
		name = "  -" + f.Shorthand + ", --" + f.Name
	}
	if value != "" {
		name += " " + value
	}
	if len(name)+2 > nameWidth {
		b.WriteString(name + "\n")
		name = ""
	}
	for _, line := range screen.Wrap(usage, screen.Columns-nameWidth) {
		fmt.Fprintf(b, "%-*s%s\n", nameWidth, name, line)
		name = ""
	}
}

// flagText returns the name of a flag's value, and its description followed by its legal values and its default.
func flagText(f *pflag.Flag) (value, usage string) {
	value, usage = pflag.UnquoteUsage(f)
	var notes []string
	if words := strings.Split(value, "|"); len(words) > 1 {
		words = slices.DeleteFunc(words, func(w string) bool { return slices.Contains(formerValues[f.Name], w) })
		value, notes = "WORD", []string{strings.Join(words, ", ")}
	}
	if before, described, ok := strings.Cut(usage, " (default"); ok && strings.HasSuffix(described, ")") {
		usage, notes = before, append(notes, "default"+strings.TrimSuffix(described, ")"))
	} else if !isZeroText(f.DefValue) {
		notes = append(notes, "default "+f.DefValue)
	}
	if len(notes) > 0 {
		usage += " (" + strings.Join(notes, "; ") + ")"
	}
	return value, usage
}

// isZeroText reports whether a flag's default is the zero value of its type.
func isZeroText(value string) bool { return slices.Contains([]string{"", "0", "false", "[]"}, value) }
