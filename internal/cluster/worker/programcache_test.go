package worker

import (
	"errors"
	"testing"

	"github.com/drey-sampler/drey/internal/engine/reference"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/dispatch"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/transport"
)

// TestAlike checks that a program is cached for the next equivalent run, unless it failed to compile or was evicted
// while unused.
func TestAlike(t *testing.T) {
	m, err := model.New("one", tensor.F64, func(c *model.Context, _ struct{}) { c.Sample("x", dist.Normal(0, 1)) }, nil)
	if err != nil {
		t.Fatal(err)
	}
	j, manifest, err := dispatch.Manifest(plan.DefaultConfig(), modeldata.Model{Model: m}, dispatch.DefaultClusterOptions())
	if err != nil {
		t.Fatal(err)
	}
	j.Describe(manifest)
	var a programCache
	var failure error
	var seed uint64
	// borrow acquires the program for a kind of run. Each program fills a third of the cache.
	borrow := func(kind uint64, compiles bool) *cachedProgram {
		t.Helper()
		own, compiled := *manifest, false
		seed++ // runs with different seeds share a program
		own.Seed, own.Draws, own.Program = seed, kind, transport.Object{Size: maxIdleText / 3}
		k := a.acquire(&run{manifest: &own, job: j}, "", func() (*chain.Program, error) {
			if compiled = true; failure != nil {
				return nil, failure
			}
			return chain.Compile(reference.Engine{}, j.Bundle, j.Columns, j.Config, j.Starts)
		})
		if _, err := k.program(); err != failure || compiled != compiles {
			t.Fatalf("kind %d: compiled: %t, %v", kind, compiled, err)
		}
		return k
	}
	use := func(kind uint64, compiles bool) {
		t.Helper()
		if err := a.release(borrow(kind, compiles)); err != nil {
			t.Fatal(err)
		}
	}
	failure = errors.New("no memory")
	use(0, true)
	failure = nil
	held := borrow(0, true)
	for kind := range uint64(4) {
		use(1+kind, true)
	}
	use(0, false)
	use(2, false)
	use(1, true)
	if err := errors.Join(a.release(held), a.close()); err != nil {
		t.Fatal(err)
	}
}
