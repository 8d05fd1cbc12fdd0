// Command arm64 prints digests of the draws of short runs of a few examples, to compare machines with.
package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"

	eightschools "github.com/drey-sampler/drey/examples/eight-schools"
	"github.com/drey-sampler/drey/examples/radon"
	randomwalk "github.com/drey-sampler/drey/examples/random-walk"
	"github.com/drey-sampler/drey/internal/local"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/store"
	"github.com/drey-sampler/drey/pkg/tensor"
)

func main() {
	dir, err := os.MkdirTemp("", "drey-digests-")
	if err == nil {
		defer os.RemoveAll(dir)
		err = digests(os.Stdout, dir)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "arm64:", err)
		os.Exit(1)
	}
}

// runs are the runs to compare: several kernels, metrics and precisions, and sufficient statistics.
var runs = []struct {
	name   string
	model  func(tensor.DType) (*model.Model, error)
	float  tensor.DType
	kernel chain.Kernel
	metric string
}{
	{"nuts", schools, tensor.F64, chain.NUTS, plan.MetricDefault},
	{"nuts-gradients", schools, tensor.F64, chain.NUTS, "diag-grad"},
	{"nuts-dense", schools, tensor.F64, chain.NUTS, "dense"},
	{"nuts-f32", schools, tensor.F32, chain.NUTS, plan.MetricDefault},
	{"hmc", schools, tensor.F64, chain.HMC, plan.MetricDefault},
	{"sums", houses, tensor.F64, chain.NUTS, plan.MetricDefault},
	{"sums-f32", houses, tensor.F32, chain.NUTS, plan.MetricDefault},
	// A transport map is fitted by Go code, in which arm64 would fuse multiply-adds.
	{"map-funnel", schools, tensor.F64, chain.Split, plan.MetricAuto},
	{"map-series", walk, tensor.F64, chain.Split, plan.MetricAuto},
}

func walk(float tensor.DType) (*model.Model, error) {
	data, err := randomwalk.Data()
	if err != nil {
		return nil, err
	}
	return model.New("random-walk", float, randomwalk.RandomWalk, data)
}

func schools(float tensor.DType) (*model.Model, error) {
	data, err := eightschools.Data()
	if err != nil {
		return nil, err
	}
	return model.New("eight-schools", float, eightschools.EightSchools, data)
}

func houses(float tensor.DType) (*model.Model, error) {
	data, err := radon.Data()
	if err != nil {
		return nil, err
	}
	return model.New("radon", float, radon.Radon, data)
}

// digests writes a line for each run, "NAME DIGEST OF WARMUP DIGEST OF DRAWS"; the runs' directories go to dir.
func digests(w io.Writer, dir string) error {
	for _, r := range runs {
		m, err := r.model(r.float)
		if err != nil {
			return err
		}
		seed := uint64(1)
		c := plan.DefaultConfig()
		c.Seed, c.Chains, c.Warmup, c.Draws, c.SaveWarmup = &seed, 2, 100, 50, true
		c.Kernel, c.Metric, c.Dir = string(r.kernel), r.metric, filepath.Join(dir, r.name)
		result, err := local.Run(context.Background(), c, prepared.Model{Model: m}, nil)
		if err != nil {
			return fmt.Errorf("%s: %w", r.name, err)
		}
		if err := result.Draws.Close(); err != nil {
			return err
		}
		if err := digest(w, r.name, c.Dir); err != nil {
			return err
		}
	}
	return nil
}

// digest writes the line of a run directory.
func digest(w io.Writer, name, dir string) error {
	d, err := store.Open(dir)
	if err != nil {
		return err
	}
	defer d.Close()
	warmup, err := d.Digest(store.Warmup)
	if err != nil {
		return err
	}
	draws, err := d.Digest(store.Sampling)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintln(w, name, warmup, draws)
	return err
}
