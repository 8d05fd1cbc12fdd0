package local_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/run/local/localtest"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
)

// TestDamagedRun flips a bit in a run's files many times, truncates each file by a byte, and removes each once. Whatever
// is readable must be what was drawn, and resuming must end with an error or with all draws.
func TestDamagedRun(t *testing.T) {
	run := damaged{dir: filepath.Join(t.TempDir(), "run"), model: modeldata.Model{Model: localtest.Bind(t, plain, nil)}, random: rand.New(rand.NewPCG(1, 2))}
	cfg := localtest.Short(3)
	cfg.Dir, cfg.Chains, cfg.Draws = run.dir, 3, 400
	r, err := local.Run(context.Background(), cfg, run.model, nil)
	if err != nil {
		t.Fatal(err)
	}
	if err := r.Draws.Close(); err != nil {
		t.Fatal(err)
	}
	if run.want, err = exportedLines(run.dir); err != nil || len(run.want) != 1200 {
		t.Fatalf("%d draws: %v", len(run.want), err)
	}
	entries, err := os.ReadDir(run.dir)
	if err != nil {
		t.Fatal(err)
	}
	run.files = map[string][]byte{}
	var names []string
	for _, e := range entries {
		if run.files[e.Name()], err = os.ReadFile(filepath.Join(run.dir, e.Name())); err != nil {
			t.Fatal(err)
		}
		if len(run.files[e.Name()]) > 0 {
			names = append(names, e.Name())
		}
	}
	for _, name := range names {
		t.Run(name+" missing", func(t *testing.T) { run.check(t, name, "missing", nil) })
		t.Run(name+" cut", func(t *testing.T) { run.check(t, name, "cut", run.files[name][:len(run.files[name])-1]) })
	}
	for i := range 200 {
		name := names[i%len(names)]
		changed := bytes.Clone(run.files[name])
		at, bit := run.random.IntN(len(changed)), run.random.IntN(8)
		changed[at] ^= 1 << bit
		t.Run(fmt.Sprintf("%s bit %d of %d", name, bit, at), func(t *testing.T) { run.check(t, name, "changed", changed) })
	}
}

// plain is a model that takes next to no time to compile.
func plain(c *model.Context, _ struct{}) { c.Plate("n", 2).Sample("x", dist.Normal(0, 1)) }

// damaged is a run whose files are damaged, one at a time.
type damaged struct {
	dir    string
	model  modeldata.Model
	random *rand.Rand
	files  map[string][]byte
	want   []string
}

// check tests the run with one file replaced or missing.
func (d *damaged) check(t *testing.T, name, what string, content []byte) {
	t.Helper()
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "run")
	if err := os.Mkdir(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	for file, text := range d.files {
		if file == name {
			text = content
		}
		if file == name && content == nil {
			continue
		}
		if err := os.WriteFile(filepath.Join(dir, file), text, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	before, reason := exportedLines(dir)
	d.compare(t, name+" is "+what, before, reason)
	ctx, stop := context.WithTimeout(context.Background(), time.Minute) // a run that hangs
	defer stop()
	r, err := local.Resume(ctx, dir, d.model, nil)
	if r != nil {
		err = errors.Join(err, r.Draws.Close())
	}
	if ctx.Err() != nil {
		t.Fatalf("%s is %s: the run does not end: %v", name, what, err)
	}
	after, reason := exportedLines(dir)
	d.compare(t, name+" was "+what, after, reason)
	if err == nil && (reason != nil || len(after) != len(d.want)) || len(after) < len(before) {
		t.Errorf("%s was %s: the run went on (%v), had %d draws and has %d: %v", name, what, err, len(before), len(after), reason)
	}
	if mended := name != "run.json"; mended && err != nil {
		t.Errorf("%s was %s: the run does not go on: %v", name, what, err)
	}
}

// compare fails unless the draws are a subset of the run's, and complete if there is no error.
func (d *damaged) compare(t *testing.T, what string, got []string, err error) {
	t.Helper()
	if i := slices.IndexFunc(got, func(s string) bool { _, ok := slices.BinarySearch(d.want, s); return !ok }); i >= 0 {
		t.Errorf("%s: draw %s was not made", what, got[i])
	}
	if err == nil && len(got) != len(d.want) {
		t.Errorf("%s: %d of %d draws, and no error", what, len(got), len(d.want))
	}
}

// exportedLines returns a run's readable draws as sorted export lines, and the error, if any.
func exportedLines(dir string) ([]string, error) {
	r, err := store.OpenWhole(dir)
	if err != nil {
		return nil, err
	}
	var out bytes.Buffer
	err = errors.Join(r.WriteCSV(&out, store.Selection{}), r.Damage(), r.Close())
	lines := strings.Split(strings.TrimSpace(out.String()), "\n")[1:]
	slices.Sort(lines)
	return lines, err
}
