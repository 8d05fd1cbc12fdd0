package main

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"io"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	eightschools "github.com/drey-sampler/drey/examples/eight-schools"
	"github.com/drey-sampler/drey/internal/cli"
	"github.com/drey-sampler/drey/internal/cli/languages"
	"github.com/drey-sampler/drey/internal/daemon"
)

// role is the variable that has this test's program be one of the two that made the runs: wards, the command of this package, or
// drey, with the model that a run of theirs is of.
const role = "DREY_STORED_ROLE"

func TestMain(m *testing.M) {
	switch os.Getenv(role) {
	case "wards":
		main()
	case "drey":
		p := cli.Drey(cli.Daemons{Coordinator: daemon.RunCoordinator, Worker: daemon.RunWorker}, []cli.Model{
			cli.ModelOf("eight-schools", "", eightschools.EightSchools, eightschools.Data),
		})
		p.Languages = languages.All()
		os.Exit(cli.Main(p, os.Args[1:]))
	}
	os.Exit(m.Run())
}

// command returns a command of one of the programs.
func command(t *testing.T, program string, args ...string) *exec.Cmd {
	t.Helper()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), self, args...)
	cmd.Env = append(os.Environ(), role+"="+program, "DREY_CLUSTER=", "DREY_CERTS=")
	return cmd
}

// must runs a command, and returns its standard output and what it said besides.
func must(t *testing.T, program string, args ...string) (out, said string) {
	t.Helper()
	cmd := command(t, program, args...)
	var stdout, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	if err := cmd.Run(); err != nil {
		t.Fatalf("%s %s: %v\n%s", program, strings.Join(args, " "), err, stderr.String())
	}
	return stdout.String(), stderr.String()
}

// unpack writes what the archive has under one of its folders to a directory of the test's, and returns it.
func unpack(t *testing.T, folder string) string {
	t.Helper()
	archive := folder + ".tar.gz"
	if _, err := os.Stat(filepath.Join("testdata", archive)); err != nil {
		archive = "stored.tar.gz"
	}
	f, err := os.Open(filepath.Join("testdata", archive))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	z, err := gzip.NewReader(f)
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	for r := tar.NewReader(z); ; {
		h, err := r.Next()
		if errors.Is(err, io.EOF) {
			return filepath.Join(dir, filepath.FromSlash(folder))
		}
		if err != nil {
			t.Fatal(err)
		}
		if h.Typeflag != tar.TypeReg || !strings.HasPrefix(h.Name, folder+"/") {
			continue
		}
		path := filepath.Join(dir, filepath.FromSlash(h.Name))
		if err := os.MkdirAll(filepath.Dir(path), 0o750); err != nil {
			t.Fatal(err)
		}
		text, err := io.ReadAll(r)
		if err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, text, 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

// TestContents: the draws of the stored runs are those that the version which made them exported, to the digit, and their moments
// and quantiles are those that it printed.
func TestContents(t *testing.T) {
	runs, want := unpack(t, "runs"), unpack(t, "want")
	for name, path := range map[string]string{
		"done": "done", "posterior_predictive": "done/posterior_predictive", "prior_predictive": "done/prior_predictive", "file": "file",
		"warmup": "warmup", "sampling": "sampling", "pooled": "pooled", "pulled": "pulled", "stopped": "stopped",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := filepath.Join(runs, filepath.FromSlash(path))
			table, _ := must(t, "drey", "export", dir, "--format", "csv")
			if was := read(t, filepath.Join(want, name+".csv")); table != was {
				t.Errorf("the draws are others: %d bytes, want %d", len(table), len(was))
			}
			text, _ := must(t, "drey", "summary", dir, "--json")
			compare(t, text, read(t, filepath.Join(want, name+".json")))
		})
	}
}

func read(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// figures is what can't change in a summary: estimates of errors may be corrected.
type figures struct {
	Model             string
	Chains, Draws     int
	Divergences       int64
	Leapfrogs         int64
	Parameters        map[string]map[string]any
	WarmupLeapfrogs   int64 `json:"warmup_leapfrogs"`
	WarmupTransitions int   `json:"warmup_transitions"`
	Seed              uint64
	Engine, Precision string
}

func compare(t *testing.T, text, before string) {
	t.Helper()
	var got, want figures
	if err := errors.Join(json.Unmarshal([]byte(text), &got), json.Unmarshal([]byte(before), &want)); err != nil {
		t.Fatal(err)
	}
	for name, p := range want.Parameters {
		for _, key := range []string{"mean", "sd", "median", "q5", "q95"} {
			a, has := got.Parameters[name][key].(float64)
			b, had := p[key].(float64)
			if has != had || math.Abs(a-b) > 1e-12*math.Abs(b) {
				t.Errorf("%s: the %s is another", name, key)
			}
		}
	}
	if len(got.Parameters) != len(want.Parameters) {
		t.Errorf("%d parameters, want %d", len(got.Parameters), len(want.Parameters))
	}
	got.Parameters, want.Parameters = nil, nil
	if a, b := encode(t, got), encode(t, want); a != b {
		t.Errorf("the run is another:\n%s\n%s", a, b)
	}
}

func encode(t *testing.T, x any) string {
	t.Helper()
	text, err := json.Marshal(x)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// TestLoo: how well a model predicts is told of runs from before their directories kept the program for it, by the program that has the model.
func TestLoo(t *testing.T) {
	runs := unpack(t, "runs")
	for _, c := range []struct{ program, run, site, want string }{{"wards", "done", "boys", " of boys, "}, {"drey", "file", "hits", "18 observations of hits, 80 draws"}} {
		if out, _ := must(t, c.program, "loo", filepath.Join(runs, c.run), "--site", c.site); !strings.Contains(out, c.want) || !strings.Contains(out, "elpd_loo") {
			t.Errorf("%s: %s", c.run, out)
		}
	}
}
