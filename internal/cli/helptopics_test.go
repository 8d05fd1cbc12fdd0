package cli

import (
	"context"
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/pflag"

	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/text/screen"
	"github.com/drey-sampler/drey/pkg/model"
)

// helpOf returns the output of a help command, which must fit the width of a terminal.
func helpOf(t *testing.T, p *Program, args ...string) string {
	t.Helper()
	var out strings.Builder
	if status := p.Run(context.Background(), args, Streams{&out, &out}); status != ExitDone {
		t.Fatalf("%v: exit status %d: %s", args, status, out.String())
	}
	for line := range strings.Lines(out.String()) {
		if screen.Width(strings.TrimSuffix(line, "\n")) > screen.Columns {
			t.Errorf("%v has a line of more than %d columns: %s", args, screen.Columns, line)
		}
	}
	return out.String()
}

func explains(help, flag string) bool {
	return regexp.MustCompile(`(?m)^  --` + flag + `\s`).MatchString(help)
}

// TestRunHelp checks that run --help fits two screens, and that help flags explains every flag.
func TestRunHelp(t *testing.T) {
	p := Drey(Daemons{}, nil)
	p.Languages = []Language{{}} // adds the flags of formulas
	brief, full := helpOf(t, p, "run", "--help"), helpOf(t, p, "help", "flags")
	if n := strings.Count(brief, "\n"); n >= 2*screen.Rows {
		t.Errorf("run --help has %d lines:\n%s", n, brief)
	}
	for _, name := range commonFlags {
		if !explains(brief, name) {
			t.Errorf("run --help does not explain --%s", name)
		}
	}
	run, _, _ := p.Commands().Find([]string{"run"})
	run.Flags().VisitAll(func(f *pflag.Flag) {
		if !f.Hidden && !explains(full, f.Name) {
			t.Errorf("help flags does not explain --%s", f.Name)
		}
	})
}

// TestProgramDefaultsInHelp checks that run --help shows an uncommon flag if the program has changed its default.
func TestProgramDefaultsInHelp(t *testing.T) {
	p := &Program{Name: "line", Config: plan.DefaultConfig(), Precision: model.F64, Models: []Model{{Name: "line"}}}
	if help := helpOf(t, p, "run", "--help"); explains(help, "thin") || explains(help, "precision") {
		t.Errorf("unchanged defaults are explained:\n%s", help)
	}
	p.Config.Thin, p.Config.Warmup, p.Config.TargetAccept = 7, 300, 0.85
	help := strings.Join(strings.Fields(helpOf(t, p, "run", "--help")), " ")
	for _, want := range []string{"(default 7)", "(default 0.85)", "up to 300"} {
		if !strings.Contains(help, want) {
			t.Errorf("run --help lacks %q:\n%s", want, help)
		}
	}
}

// TestKernelHelp checks that help kernel NAME has the settings of that kernel and of no other.
func TestKernelHelp(t *testing.T) {
	p := Drey(Daemons{}, nil)
	list := helpOf(t, p, "help", "kernel")
	for _, kernel := range chain.Kernels() {
		if !regexp.MustCompile(`(?m)^  ` + kernel + ` +\S`).MatchString(list) {
			t.Errorf("help kernel does not describe %s", kernel)
		}
		help := helpOf(t, p, "help", "kernel", kernel)
		for _, d := range settings.All() {
			if len(d.Of) > 0 && d.Offered(false) && explains(help, d.Flag) != d.Belongs(kernel) {
				t.Errorf("help kernel %s is wrong about --%s", kernel, d.Flag)
			}
		}
	}
	if help := helpOf(t, p, "help", "kernel", "mala"); !strings.Contains(help, "0.574") {
		t.Errorf("mala's help lacks its own target acceptance rate:\n%s", help)
	}
	var out strings.Builder
	status := p.Run(context.Background(), []string{"help", "kernel", "nutz"}, Streams{&out, &out})
	if status == ExitDone || !strings.Contains(out.String(), `did you mean "nuts"?`) {
		t.Errorf("an unknown kernel: exit status %d: %s", status, out.String())
	}
}
