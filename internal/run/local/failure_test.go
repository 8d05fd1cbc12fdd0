package local_test

import (
	"context"
	"errors"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/run/local/localtest"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// fullDisk allows only a limited number of bytes to be written to segments.
type fullDisk struct {
	store.OS
	left *int
}

func (d fullDisk) Create(path string) (store.File, error) {
	f, err := d.OS.Create(path)
	if err != nil || !strings.Contains(path, "segment-") {
		return f, err
	}
	return fullFile{f, d.left}, nil
}

type fullFile struct {
	store.File
	left *int
}

func (f fullFile) Write(b []byte) (int, error) {
	if *f.left -= len(b); *f.left < 0 {
		return 0, syscall.ENOSPC
	}
	return f.File.Write(b)
}

// TestFullDisk checks that a full disk ends the run with an error that names the directory, that the stored draws are
// readable, and that resuming gives the same draws once there is space.
func TestFullDisk(t *testing.T) {
	cfg := localtest.Short(12)
	cfg.Chains, cfg.Draws = 1, 100_000
	want := localtest.Run(t, cfg)
	left := 10_000_000 // about half of the draws, and more than a segment
	cfg.Dir = filepath.Join(t.TempDir(), "run")
	cfg.Files = store.Options{FS: fullDisk{left: &left}}
	_, err := local.Run(context.Background(), cfg, localtest.Schools(t), nil)
	if !errors.Is(err, syscall.ENOSPC) || !strings.Contains(err.Error(), cfg.Dir) {
		t.Fatalf("a full disk: %v", err)
	}
	d, err := results.Open(cfg.Dir)
	if err != nil {
		t.Fatal(err)
	}
	n := d.Len(store.Sampling)
	if d.Close(); n == 0 || n >= cfg.Draws {
		t.Errorf("%d draws are kept", n)
	}
	r, err := local.Resume(context.Background(), cfg.Dir, localtest.Schools(t), nil)
	if err != nil {
		t.Fatal(err)
	}
	r.Draws.Close()
	if got, want := digests(t, cfg.Dir), digests(t, want); got != want {
		t.Errorf("digests %v, want %v", got, want)
	}
}

// TestNoStartEndsTheRun: the error names the site, and the directory says that the run failed.
func TestNoStartEndsTheRun(t *testing.T) {
	cfg := localtest.Short(1)
	cfg.Dir = t.TempDir()
	m := modeldata.Model{Model: localtest.Bind(t, func(c *model.Context, _ struct{}) {
		x := c.Sample("x", dist.Normal(0, 1))
		c.Factor("wall", x.Square().Add(1.0).Neg().Log())
	}, nil)}
	_, err := local.Run(context.Background(), cfg, m, nil)
	if err == nil || !strings.Contains(err.Error(), "wall = NaN") {
		t.Fatalf("%v", err)
	}
	r, err := store.ReadRun(cfg.Dir)
	if err != nil || r.State != store.Failed || !strings.Contains(r.Error, "wall") {
		t.Errorf("%+v, %v", r, err)
	}
	d, err := results.Open(cfg.Dir)
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	if s, err := results.Summarise(d, 0.9); err != nil || s.Draws != 0 {
		t.Errorf("a summary of %+v, %v", s, err)
	}
}

type counts struct {
	X tensor.Value `drey:"x"` // unused by the check
	Y tensor.Value `drey:"y"`
}

// TestObservationsAreChecked checks that an observation outside its support is reported before anything is compiled or
// written.
func TestObservationsAreChecked(t *testing.T) {
	m := modeldata.Model{Model: localtest.Bind(t, func(c *model.Context, d counts) {
		mu := c.Sample("mu", dist.Normal(0, 1))
		c.Plate("row", 3).Observe("y", dist.BernoulliLogits(d.X.Mul(mu)), d.Y)
	}, model.Data{"x": []float64{1, 2, 3}, "y": []float64{0, 1, 2}})}
	cfg := localtest.Short(1)
	cfg.Dir = filepath.Join(t.TempDir(), "run")
	_, err := local.Run(context.Background(), cfg, m, nil)
	if err == nil || !strings.Contains(err.Error(), "y[2] = 2") {
		t.Errorf("%v", err)
	}
	if _, err := store.ReadRun(cfg.Dir); err == nil {
		t.Error("a directory was made")
	}
}
