package cli_test

import (
	"bytes"
	"context"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/drey-sampler/drey/internal/cli"
)

// TestLoo checks that runs are compared from their directories alone, that tables fit a terminal, and that invalid
// requests are reported.
func TestLoo(t *testing.T) {
	const runs = "../analysis/loo/testdata/"
	for _, c := range []struct {
		args   string
		status int
		want   []string
	}{
		{"loo " + runs + "counts", cli.ExitDone, []string{"30 observations of hires, 120 draws", "\nelpd_loo    -249.87  29.82\n", "\nhires[13]      0.73    -15.37        57\n"}},
		{"loo " + runs + "effects", cli.ExitDone, []string{"… and 13 more, listed by --json"}},
		{"loo " + runs + "counts --json", cli.ExitDone, []string{`"site":"hires","n_data_points":30,"n_samples":120,"elpd_loo":-249.87`, `{"name":"hires[0]","elpd_loo":-10.19`}},
		{"compare " + runs + "counts " + runs + "effects/ " + runs + "dispersed", cli.ExitDone, []string{
			"\neffects      -95.90  16.19       0.00   0.00    1.00   2.86     23\n", "effects predicts best:", "8.4 times its standard error, dse."}},
		{"compare " + runs + "counts " + runs + "effects --json", cli.ExitDone, []string{`{"models":[{"run":"` + runs + `effects","rank":0,`, `"weight":1,`}},
		{"compare " + runs + "counts " + runs + "effects --site hires,y", cli.ExitDone, []string{"effects predicts best:"}},
		{"compare " + runs + "counts " + runs + "effects --site hires", cli.ExitUsage, []string{`does not observe "hires": it has y`}},
		{"compare " + runs + "counts " + runs + "effects --site hires,y,z", cli.ExitUsage, []string{"3 sites for 2 runs"}},
		{"compare " + runs + "counts", cli.ExitUsage, []string{"two run directories"}},
		{"compare " + runs + "counts " + runs + "counts/", cli.ExitUsage, []string{"named twice"}},
		{"loo " + runs + "counts --site hire", cli.ExitUsage, []string{`does not observe "hire": it has hires (--site NAME)`}},
		{"loo " + runs + "none", cli.ExitUsage, []string{"no such directory"}},
		{"loo " + runs, cli.ExitUsage, []string{"is not a run directory"}},
	} {
		var out, problems bytes.Buffer
		status := program().Run(context.Background(), strings.Fields(c.args), cli.Streams{Out: &out, Err: &problems})
		text := "\n" + out.String() + problems.String()
		if status != c.status {
			t.Errorf("%s: status %d, want %d", c.args, status, c.status)
		}
		for _, want := range c.want {
			if !strings.Contains(text, want) {
				t.Errorf("%s:\n%s\nwant %q", c.args, text, want)
			}
		}
		if strings.Contains(c.args, "json") || status != cli.ExitDone {
			continue
		}
		for line := range strings.Lines(text) {
			if n := utf8.RuneCountInString(strings.TrimSpace(line)); n > 80 {
				t.Errorf("%s: a line of %d characters: %s", c.args, n, line)
			}
		}
	}
}
