package cli

import (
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
	closerGroup  = "closer"
	clusterGroup = "cluster"
)

var groups = []struct{ id, title string }{
	{modelGroup, "A model and its draws"}, {closerGroup, "A closer look"}, {clusterGroup, "On a cluster"}, {"", "Besides"},
}

// grouped puts commands into a group of help, and what they say at length into lines that fit a terminal.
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

// examples are those of the first command's help.
func examples(p *Program) string {
	if !p.BuiltIn {
		return fmt.Sprintf("  %[1]s run --chains 8\n  %[1]s summary --sort r_hat\n  %[1]s predict runs/DIR", p.Name)
	}
	return fmt.Sprintf("  %[1]s run eight-schools          samples a built-in model\n"+
		"  %[1]s summary --sort r_hat       shows the latest run, the worst first\n"+
		"  %[1]s init line; %[1]s run line   writes and samples a model of your own", p.Name)
}

// writeUsage writes the end of a command's help, for a terminal of the usual width. It is no template of cobra's: text/template calls
// methods by their names, so that a program with it keeps all methods of all types.
func writeUsage(cmd *cobra.Command) error {
	var b strings.Builder
	switch {
	case !cmd.HasAvailableSubCommands():
		fmt.Fprintf(&b, "Usage: %s\n\n", cmd.UseLine())
		if cmd.Example != "" {
			fmt.Fprintf(&b, "Examples:\n%s\n\n", cmd.Example)
		}
		own, of := ownFlags(cmd)
		writeFlags(&b, own)
		if len(of) > 0 {
			fmt.Fprintf(&b, "\nAnd those of %s run, whose --help explains them:\n", cmd.Root().Name())
			for _, line := range screen.Wrap(strings.Join(of, " "), screen.Columns-2) {
				fmt.Fprintf(&b, "  %s\n", line)
			}
		}
	case cmd.HasParent():
		fmt.Fprintf(&b, "Usage: %s COMMAND [flags]\n\nCommands:\n", cmd.CommandPath())
		describe(&b, cmd.Commands())
		fmt.Fprintf(&b, "\n%s COMMAND --help shows the flags of a command.\n", cmd.CommandPath())
	default:
		fmt.Fprintf(&b, "Usage: %[1]s COMMAND [flags]; %[1]s help all and %[1]s COMMAND --help say more\n", cmd.CommandPath())
		for i, g := range groups {
			list := slices.DeleteFunc(slices.Clone(cmd.Commands()), func(c *cobra.Command) bool { return c.GroupID != g.id || !c.IsAvailableCommand() })
			if i == 0 {
				fmt.Fprintf(&b, "\n%s:\n", g.title)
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

// manyFlags are so many that a command shares with run that its help leaves it to that of run to explain them.
const manyFlags = 10

// ownFlags returns the flags that a command's help explains, and the names of those that mean what they do for run, where they are many.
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

// describe writes a line a command.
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

// describeAll writes all commands by their groups.
func describeAll(w io.Writer, root *cobra.Command) error {
	var b strings.Builder
	for i, g := range groups {
		fmt.Fprintf(&b, "%s%s:\n", "\n"[:min(i, 1)], g.title)
		describe(&b, slices.DeleteFunc(slices.Clone(root.Commands()), func(c *cobra.Command) bool { return c.GroupID != g.id }))
	}
	_, err := io.WriteString(w, b.String())
	return err
}

// headings stand above the flags that begin a part of a long list.
var headings = map[string]string{
	"data": "The model and its data", "chains": "How much", "guide": "The guide", "guide-start": "How it is fitted", "kernel": "How chains move", "metric": "Warmup", "save-warmup": "What is stored",
	"json": "What is shown", "stop-rhat": "When it ends", "cluster": "A cluster",
}

const (
	longList  = 15 // flags from which on there are headings
	nameWidth = 29 // of flags with their values, and a gap: what is said of one with a longer name begins below it
)

// writeFlags writes flags with what is said of them.
func writeFlags(b *strings.Builder, flags *pflag.FlagSet) {
	n := 0
	flags.VisitAll(func(f *pflag.Flag) {
		if !f.Hidden {
			n++
		}
	})
	if n < longList {
		b.WriteString("Flags:\n")
	}
	first := true
	flags.VisitAll(func(f *pflag.Flag) {
		if f.Hidden {
			return
		}
		title := headings[f.Name]
		if n >= longList && (title != "" || first) {
			if title == "" {
				title = "Flags"
			}
			if !first {
				b.WriteByte('\n')
			}
			b.WriteString(title + ":\n")
		}
		first = false
		writeFlag(b, f)
	})
}

// writeFlag writes a flag.
func writeFlag(b *strings.Builder, f *pflag.Flag) {
	value, usage := pflag.UnquoteUsage(f)
	name := "  --" + f.Name
	if f.Shorthand != "" {
		name = "  -" + f.Shorthand + ", --" + f.Name
	}
	var notes []string
	if words := strings.Split(value, "|"); len(words) > 1 {
		value, notes = "WORD", []string{strings.Join(words, ", ")}
	}
	if value != "" {
		name += " " + value
	}
	if d := f.DefValue; d != "" && d != "0" && d != "false" && d != "[]" {
		notes = append(notes, "default "+d)
	}
	if len(notes) > 0 {
		usage += " (" + strings.Join(notes, "; ") + ")"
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
