package store

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// TestOpenWhole damages the files of runs of all kinds, each in each way: a reader says so, and has of each draw what was stored, or nothing.
func TestOpenWhole(t *testing.T) {
	blocks := func(gather bool) func(t *testing.T, dir string) {
		return func(t *testing.T, dir string) {
			run := blockRun()
			run.State = Done
			b, err := CreateBlocks(dir, run, nil, blockPacks, false, Options{FS: noSync{}})
			if err != nil {
				t.Fatal(err)
			}
			err = errors.Join(sinkRun(b, 0), b.Update(func(r *Run) { r.State = Done }))
			if gather {
				err = errors.Join(err, gatherAll(b))
			}
			if err := errors.Join(err, b.Close()); err != nil {
				t.Fatal(err)
			}
		}
	}
	for name, make := range map[string]func(*testing.T, string){"segments": finished, "blocks": blocks(false), "tables": blocks(true)} {
		t.Run(name, func(t *testing.T) {
			dir := filepath.Join(t.TempDir(), "run")
			make(t, dir)
			random := rand.New(rand.NewPCG(1, 1))
			want, err := lines(dir)
			if err != nil || len(want) < 4 {
				t.Fatalf("%d draws: %v", len(want), err)
			}
			for _, file := range matching(t, dir, "*") {
				path := filepath.Join(dir, file)
				whole, err := os.ReadFile(path)
				if err != nil {
					t.Fatal(err)
				}
				check := func(what string) {
					got, err := lines(dir)
					if i := slices.IndexFunc(got, func(s string) bool { return !slices.Contains(want, s) }); i >= 0 {
						t.Errorf("%s %s: draw %s was not stored", file, what, got[i])
					}
					if err == nil && len(got) != len(want) {
						t.Errorf("%s %s: %d of %d draws, and no error", file, what, len(got), len(want))
					}
					if err != nil && !strings.Contains(err.Error(), dir) {
						t.Errorf("%s %s: %v", file, what, err)
					}
				}
				for range min(len(whole), 30) {
					changed := bytes.Clone(whole)
					changed[random.IntN(len(whole))] ^= 1 << random.IntN(8)
					write(t, path, string(changed))
					check("has another bit")
				}
				write(t, path, string(whole[:max(0, len(whole)-1)]))
				check("is cut")
				if err := os.Remove(path); err != nil {
					t.Fatal(err)
				}
				check("is missing")
				write(t, path, string(whole))
			}
		})
	}
}

// lines returns the draws that can be read of a run, as they are exported, and what is wrong with it.
func lines(dir string) ([]string, error) {
	r, err := OpenWhole(dir)
	if err != nil {
		return nil, err
	}
	var out bytes.Buffer
	err = errors.Join(r.WriteCSV(&out, Selection{}), r.Damage(), r.Close())
	return strings.Split(strings.TrimSpace(out.String()), "\n")[1:], err
}
