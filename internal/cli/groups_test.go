package cli_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestNamesOfGroups checks that all output of a run shows the group labels, also after it is resumed from its copy of
// the data.
func TestNamesOfGroups(t *testing.T) {
	dir := t.TempDir()
	file, out := filepath.Join(dir, "counts.csv"), filepath.Join(dir, "run")
	if err := os.WriteFile(file, []byte("group,n,note\nWien,3,x\n\"Graz, West\",4,\nWien,5,y\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		args string
		want []string
	}{
		{"run counts --data " + file + " --draws 20 --warmup 20 --chains 1 --seed 1 --out " + out, []string{"rate[Graz, West]", "rate[Wien]"}},
		{"extend " + out + " --draws 10", []string{"rate[Graz, West]", "rate[Wien]"}},
		{"predict " + out + " --to " + dir + "/predicted.csv", []string{"posterior predictive draws of n"}},
		{"summary " + out + "/posterior_predictive", []string{"observed  mean", "n[0]         3"}},
		{"summary --json " + out, []string{`"rate[Graz, West]"`, `"rate[Wien]"`}},
		{"export " + out + " --format csv", []string{`"rate[Graz, West]",rate[Wien]`}},
	} {
		stdout, message, status := call(c.args)
		if status != 0 {
			t.Fatalf("%s: status %d: %s", c.args, status, message)
		}
		for _, want := range c.want {
			if !strings.Contains(stdout, want) {
				t.Errorf("%s prints no %s:\n%s", c.args, want, stdout)
			}
		}
	}
}
