package cli_test

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/cli"
)

// inForest runs commands in a fresh directory with a model and its data, and returns the output of each.
func inForest(t *testing.T) (call func(status int, line string) string) {
	t.Helper()
	t.Chdir(t.TempDir())
	if err := os.WriteFile("trees.csv", []byte("species,height,leaves\nbeech,20,many\nbeech,20,many\noak,5,many\noak,5,none\noak,5,few\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	p := cli.Drey(cli.Daemons{}, []cli.Model{cli.ModelOf("wood", "", wood, nil)})
	return func(status int, line string) string {
		t.Helper()
		var out bytes.Buffer
		if got := p.Run(context.Background(), strings.Fields(line), cli.Streams{Out: &out, Err: &out}); got != status {
			t.Fatalf("%s: status %d, want %d: %s", line, got, status, &out)
		}
		return out.String()
	}
}

// TestPredictionsAreNoRun checks that predictions never count as the latest run, that commands that need a run say so,
// and that their summary shows the observations.
func TestPredictionsAreNoRun(t *testing.T) {
	call := inForest(t)
	call(cli.ExitDone, "run wood --data trees.csv --seed 1 --warmup 100 --draws 50 --quiet")
	runs, err := filepath.Glob("runs/*")
	if err != nil || len(runs) != 1 {
		t.Fatal(runs, err)
	}
	for _, line := range []string{"predict --out runs/p", "predict --prior --out runs/q", "loo --keep --out runs/r"} {
		call(cli.ExitDone, line)
		if got := call(cli.ExitDone, "summary"); !strings.Contains(got, runs[0]) {
			t.Errorf("after %s the latest run is\n%s", line, got)
		}
	}
	for dir, want := range map[string]string{"runs/p": "predictions, in runs/p", "runs/q": "from the prior, in runs/q", runs[0] + "/posterior_predictive": "predictions"} {
		if strings.HasPrefix(dir, runs[0]) {
			call(cli.ExitDone, "predict")
		}
		got := strings.Join(strings.Fields(call(cli.ExitDone, "summary --sites height "+dir)), " ")
		if !strings.HasPrefix(got, "observed mean") || !strings.Contains(got, want) {
			t.Errorf("%s: %s", dir, got)
		}
	}
	for _, command := range []string{"predict", "loo", "sensitivity"} {
		if got := call(cli.ExitUsage, command+" runs/p"); !strings.Contains(got, "name the directory of the run itself") {
			t.Errorf("%s: %s", command, got)
		}
	}
}

// TestPriorHasADirectory checks that the last line of output says how to view the prior draws, and that other commands
// accept their directory.
func TestPriorHasADirectory(t *testing.T) {
	call := inForest(t)
	lines := strings.Split(strings.TrimSpace(call(cli.ExitDone, "predict wood --prior --data trees.csv --to expected.csv")), "\n")
	match := regexp.MustCompile(`^\S+ plot (runs/wood-prior-\S+) plots them`).FindStringSubmatch(lines[len(lines)-1])
	if match == nil {
		t.Fatalf("the last line is %q", lines[len(lines)-1])
	}
	for _, line := range []string{"plot %s --to a.svg", "plot %s --sites height --x height --to b.svg", "export %s --to a.csv", "summary %s --all"} {
		call(cli.ExitDone, strings.ReplaceAll(line, "%s", match[1]))
	}
	if text, err := os.ReadFile("expected.csv"); err != nil || !strings.Contains(string(text), "height_mean") {
		t.Errorf("%s, %v", text, err)
	}
	if got := call(cli.ExitUsage, "summary"); !strings.Contains(got, "there is no run") {
		t.Errorf("the latest run: %s", got)
	}
}

// TestPriorOfASeed checks that prior sampling makes the requested number of draws, reproducibly for a seed, and stores
// the observations with them.
func TestPriorOfASeed(t *testing.T) {
	call := inForest(t)
	for _, dir := range []string{"a", "b"} {
		call(cli.ExitDone, "predict wood --prior --data trees.csv --seed 7 --draws 30 --out "+dir)
		if got := call(cli.ExitDone, "export "+dir+" --data"); !strings.Contains(got, `"observed_data":{"height":{`) {
			t.Errorf("the data of %s: %s", dir, got)
		}
	}
	a, b := call(cli.ExitDone, "export a --format csv"), call(cli.ExitDone, "export b --format csv")
	if a != b || strings.Count(a, "\n") != 1+4*30 {
		t.Errorf("%d lines, the same: %v", strings.Count(a, "\n"), a == b)
	}
	if err := os.WriteFile("more.csv", []byte("species,height,age\nbeech,20,3\noak,5,4\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if got := call(cli.ExitDone, "predict wood --prior --data more.csv --draws 9"); !strings.Contains(got, "age") {
		t.Errorf("a column that the model doesn't use isn't told: %s", got)
	}
	for _, line := range []string{"predict wood --prior --data trees.csv --draws 0", "predict a --seed 7"} {
		call(cli.ExitUsage, line)
	}
}

// TestRunWithoutDraws checks that commands that need draws say how to get them.
func TestRunWithoutDraws(t *testing.T) {
	call := inForest(t)
	call(cli.ExitDone, "run wood --data trees.csv --seed 1 --warmup 100 --draws 0 --quiet --out run")
	for _, line := range []string{"plot run", "plot run --sites height --x height", "predict run", "predict run --to predicted.csv", "predict run --data trees.csv", "sensitivity run"} {
		if got := call(cli.ExitFailed, line); !strings.Contains(got, "run has no draws yet") || !strings.Contains(got, "extend run --draws 1000 adds some") {
			t.Errorf("%s: %s", line, got)
		}
	}
	call(cli.ExitDone, "predict run --prior")
}
