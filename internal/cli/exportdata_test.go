package cli_test

import (
	"bytes"
	"context"
	"path/filepath"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/cli"
)

// TestExportData checks that observations are exported separately from other data, with their dimension names, without
// needing the model's program.
func TestExportData(t *testing.T) {
	const run = "../analysis/loo/testdata/counts"
	out := filepath.Join(t.TempDir(), "likelihood")
	for _, c := range []struct {
		args   string
		status int
		want   []string
	}{
		{"export " + run + " --data", cli.ExitDone, []string{`"observed_data":{"hires":{"shape":[32],"dtype":"f64","dims":["day"],"values":[4,4,22,`, `"constant_data":{"seen":{`}},
		{"export " + run + " --data --stats", cli.ExitUsage, []string{"can be combined only with --to"}},
		{"loo " + run + " --out " + out, cli.ExitDone, []string{"2 chains", "in " + out}},
		{"export " + out + " --format csv", cli.ExitDone, []string{"chain,draw,hires[0],"}},
		{"loo " + run + " --out " + out, cli.ExitUsage, []string{"already holds a run"}},
	} {
		var printed, problems bytes.Buffer
		status := program().Run(context.Background(), strings.Fields(c.args), cli.Streams{Out: &printed, Err: &problems})
		text := printed.String() + problems.String()
		if status != c.status {
			t.Errorf("%s: status %d, want %d", c.args, status, c.status)
		}
		for _, want := range c.want {
			if !strings.Contains(text, want) {
				t.Errorf("%s:\n%.2000s\nwant %q", c.args, text, want)
			}
		}
		if strings.Contains(text, `"hires":{`) && strings.Count(text, `"hires"`) != 1 {
			t.Errorf("%s: what was observed is among the other data, too", c.args)
		}
	}
}
