package local_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/run/local/localtest"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/store"
)

// copying keeps a copy of a run directory just before each file is renamed.
type copying struct {
	store.OS
	name  string
	files map[string][]byte
}

func (c *copying) Rename(from, to string) error {
	if filepath.Base(to) == c.name {
		entries, err := os.ReadDir(filepath.Dir(to))
		for _, e := range entries {
			if e.IsDir() {
				continue
			}
			text, again := os.ReadFile(filepath.Join(filepath.Dir(to), e.Name()))
			c.files[e.Name()], err = text, errors.Join(err, again)
		}
		if err != nil {
			return err
		}
	}
	return c.OS.Rename(from, to)
}

// TestPowerFailure checks that a run resumes to the same draws whatever a power failure in its first second leaves of
// its files: empty, truncated or missing. Without a complete run.json the error says to start again.
func TestPowerFailure(t *testing.T) {
	m := modeldata.Model{Model: localtest.Bind(t, plain, nil)}
	cfg := localtest.Short(3)
	cfg.Dir, cfg.Chains, cfg.Draws, cfg.Adapt = filepath.Join(t.TempDir(), "run"), 3, 20, plan.AdaptPooled
	left := &copying{name: "blocks-000002", files: map[string][]byte{}}
	cfg.Files.FS = left
	r, err := local.Run(context.Background(), cfg, m, nil)
	if err != nil {
		t.Fatal(err)
	}
	want, err := exportedLines(cfg.Dir)
	if err := errors.Join(err, r.Draws.Close()); err != nil || len(left.files) == 0 {
		t.Fatalf("%d files were there: %v", len(left.files), err)
	}
	names := []string{"blocks-000000", "coordinator.log", "ledger", "outcome", "run.json"}
	for lost := range 1 << len(names) {
		for _, how := range []string{"missing", "empty", "cut"} {
			if lost&(lost-1) != 0 && how != []string{"missing", "empty", "cut"}[lost%3] {
				continue // if several files are lost, one kind of damage is enough
			}
			t.Run(fmt.Sprintf("%05b %s", lost, how), func(t *testing.T) {
				t.Parallel()
				dir := t.TempDir()
				for name, text := range left.files {
					if i := slices.Index(names, name); i >= 0 && lost>>i&1 == 1 {
						text = map[string][]byte{"empty": {}, "cut": text[:len(text)/2]}[how]
					}
					if text == nil {
						continue
					}
					if err := os.WriteFile(filepath.Join(dir, name), text, 0o644); err != nil {
						t.Fatal(err)
					}
				}
				ctx, stop := context.WithTimeout(context.Background(), time.Minute) // a run that hangs
				defer stop()
				r, err := local.Resume(ctx, dir, m, nil)
				if lost>>4 == 1 {
					if err == nil || !strings.Contains(err.Error(), "start the run again") {
						t.Errorf("without run.json: %v", err)
					}
					return
				}
				if err != nil {
					t.Fatal(err)
				}
				got, err := exportedLines(dir)
				if err := errors.Join(err, r.Draws.Close()); err != nil || !slices.Equal(got, want) {
					t.Errorf("%d draws, want the %d of the run: %v", len(got), len(want), err)
				}
			})
		}
	}
}
