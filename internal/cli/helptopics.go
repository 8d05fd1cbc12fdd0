package cli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/text/screen"
	"github.com/drey-sampler/drey/internal/text/spelling"
)

// drey run has too many flags for one help text. Its --help explains the common ones, drey help flags all of them, and
// drey help kernel NAME those of one kernel.

// commonFlags are the flags that drey run --help explains, in order.
var commonFlags = []string{
	"data", "family", "prior", "chains", "warmup", "draws", "seed", "kernel", "target-accept", "max-tree-depth",
	"metric", "out", "json", "page", "cluster",
}

// tuningFlags are the general settings that drey help kernel shows, unless the kernel lacks them.
var tuningFlags = []string{"target-accept", "metric", "adapt", "step-size"}

// programDefault annotates a flag whose default a user's program has changed. drey run --help explains those too.
const programDefault = "drey_program_default"

// helpTopic returns the text of a help topic that is not a command; ok is false if args name none.
func (c *command) helpTopic(root *cobra.Command, args []string) (text string, ok bool, err error) {
	var b strings.Builder
	switch {
	case slices.Equal(args, []string{"all"}):
		describeAll(&b, root)
	case slices.Equal(args, []string{"flags"}):
		run, _, _ := root.Find([]string{"run"})
		writeFlags(&b, run.Flags())
	case slices.Equal(args, []string{"kernel"}):
		listKernels(&b, root.Name())
	case len(args) == 2 && args[0] == "kernel":
		err = describeKernel(&b, args[1])
	case len(args) > 0 && args[0] == "diagnostics" && c.Diagnostics != nil:
		if text, err = c.Diagnostics(args[1:]...); err != nil {
			err = usage("help diagnostics: %v", err)
		}
		return text, true, err
	default:
		return "", false, nil
	}
	return b.String(), true, err
}

// writeRunFlags explains the common flags of drey run, and names the other general ones.
func writeRunFlags(b *strings.Builder, run *cobra.Command) {
	b.WriteString("Common flags:\n")
	for _, name := range commonFlags {
		if f := run.Flags().Lookup(name); f != nil {
			writeFlag(b, f)
		}
	}
	var others []string
	run.Flags().VisitAll(func(f *pflag.Flag) {
		switch d := settings.Lookup(f.Name); {
		case f.Hidden || f.Name == "help" || slices.Contains(commonFlags, f.Name):
		case f.Annotations[programDefault] != nil:
			writeFlag(b, f)
		case d == nil || len(d.Of) == 0:
			others = append(others, "--"+f.Name)
		}
	})
	fmt.Fprintf(b, "\nMore flags, explained by %s help flags:\n", run.Root().Name())
	writeWrapped(b, others)
	fmt.Fprintf(b, "\n%s help kernel NAME shows the flags and defaults of a kernel.\n", run.Root().Name())
}

// writeWrapped writes words as an indented paragraph.
func writeWrapped(b *strings.Builder, words []string) {
	for _, line := range screen.Wrap(strings.Join(words, " "), screen.Columns-2) {
		fmt.Fprintf(b, "  %s\n", line)
	}
}

func isSampler(k settings.KernelTraits) bool { return !k.Variational }

func listKernels(b *strings.Builder, program string) {
	list := func(title string, common bool) {
		b.WriteString(title)
		for _, k := range settings.KernelTable() {
			if isSampler(k) && k.Common == common {
				fmt.Fprintf(b, "  %-10s  %s\n", k.Name, k.Summary)
			}
		}
	}
	fmt.Fprintf(b, "By default drey chooses the kernel: %s check shows how, and each run says why.\n\n", program)
	list("Kernels for most models:\n", true)
	list("\nKernels for special cases:\n", false)
	fmt.Fprintf(b, "\n%s help kernel NAME shows the flags and defaults of a kernel.\n", program)
}

// describeKernel writes the flags that apply to a kernel, with the defaults that they have under it.
func describeKernel(b *strings.Builder, name string) error {
	if names := settings.KernelsWhere(isSampler); !slices.Contains(names, name) {
		return usage("help: unknown kernel %q%s (kernels: %s)", name, spelling.DidYouMean(name, names), strings.Join(names, ", "))
	}
	s, flags := settings.Default(), pflag.NewFlagSet(name, pflag.ContinueOnError)
	s.Kernel, flags.SortFlags = name, false
	for _, d := range settings.All() {
		applies := slices.Contains(d.Of, name) || slices.Contains(tuningFlags, d.Name) && !settings.TraitsOf(s.Kernel).Lacks(d.Name)
		if applies && d.Offered(false) {
			define(flags, &d, &s)
		}
	}
	fmt.Fprintf(b, "%s: %s\n\nFlags:\n", name, settings.TraitsOf(s.Kernel).Summary)
	flags.VisitAll(func(f *pflag.Flag) { writeFlag(b, f) })
	return nil
}
