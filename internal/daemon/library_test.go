package daemon_test

import (
	"context"
	"errors"
	"log/slog"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/drey-sampler/drey"
	"github.com/drey-sampler/drey/internal/cluster/client"
	"github.com/drey-sampler/drey/internal/daemon"
	"github.com/drey-sampler/drey/internal/provision"
	"github.com/drey-sampler/drey/internal/provision/config"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/internal/version/build"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/transport"
)

// These tests of drey.Cluster are here so that the tests of package drey link no server.

type schoolData struct {
	Y tensor.Value `drey:"y"`
}

func centredSchools(c *model.Context, d schoolData) {
	mu := c.Sample("mu", dist.Normal(0, 5))
	tau := c.Sample("tau", dist.HalfCauchy(5))
	school := c.Plate("school", d.Y.Dim(0))
	school.Observe("obs", dist.Normal(school.Sample("theta", dist.Normal(mu, tau)), 12), d.Y)
}

var schoolScores = drey.Data{"y": []float64{28, 8, -3, 7, -1, 1, 18, 12}}

// newLibraryCluster starts a cluster with certificates and one worker, and names it in the environment.
func newLibraryCluster(t *testing.T) *shared {
	s := newShared(t, "ann")
	t.Setenv(provision.HomeVariable, t.TempDir())
	t.Setenv("DREY_CLUSTER", s.url)
	t.Setenv("DREY_CERTS", "")
	common := config.Common{Credentials: s.load("worker"), Version: build.Drey(), Log: slog.New(slog.DiscardHandler), Ready: func(string) {}}
	ctx, stop := context.WithCancel(s.ctx)
	ended := make(chan error, 1)
	go func() {
		ended <- daemon.RunWorker(ctx, config.Worker{Common: common, NATS: s.url, Engine: "wasm", Slots: 2})
	}()
	t.Cleanup(func() {
		stop()
		must(t, <-ended)
	})
	return s
}

// TestLibraryDraws checks that a Go program gets the draws of a local run, and only with credentials.
func TestLibraryDraws(t *testing.T) {
	s := newLibraryCluster(t)
	certs := drey.Certs(filepath.Join(s.certs, "ann"))
	sample := func(options ...drey.Option) (*drey.Posterior, error) {
		common := []drey.Option{drey.Seed(1), drey.Draws(55), drey.Engine("wasm")}
		return drey.Sample(s.ctx, centredSchools, schoolScores, slices.Concat(common, options)...)
	}
	want, err := sample()
	must(t, err)
	dir := filepath.Join(t.TempDir(), "run")
	for _, out := range []string{"", dir} {
		got, err := sample(drey.Cluster(s.url), certs, drey.Out(out))
		must(t, err)
		if !reflect.DeepEqual(got.Draws("theta").Chains(7), want.Draws("theta").Chains(7)) {
			t.Errorf("the draws in %q differ from the local ones", out)
		}
		if got, want := got.Summary().Advice, want.Summary().Advice; len(got) != len(want) {
			t.Errorf("the advice is %v, want %v", got, want)
		}
		must(t, got.Close())
	}
	for message, options := range map[string][]drey.Option{
		"certs":               {drey.Cluster(s.url)},
		"is not empty":        {drey.Cluster(s.url), certs, drey.Out(dir)},
		"Overwrite":           {drey.Cluster(s.url), certs, drey.Out(dir), drey.Overwrite()},
		"there is no cluster": {drey.Cluster("misspelt")},
	} {
		if got, err := sample(options...); got != nil || err == nil || !strings.Contains(err.Error(), message) {
			t.Errorf("%v, want an error with %q", err, message)
		}
	}
	fit, err := drey.Fit(s.ctx, centredSchools, schoolScores, drey.Cluster(s.url), certs, drey.Steps(100), drey.Draws(20))
	must(t, err)
	if shape := fit.Draws("mu").Shape(); !slices.Equal(shape, []int{1, 20}) {
		t.Errorf("a fit has draws of shape %v", shape)
	}
}

// TestLibraryCancelled checks that cancelling stops the run on the cluster, and returns its draws so far.
func TestLibraryCancelled(t *testing.T) {
	s := newLibraryCluster(t)
	t.Setenv("DREY_CERTS", filepath.Join(s.certs, "ann"))
	conn, err := client.Dial(s.ctx, s.url, s.load("ann"))
	must(t, err)
	defer conn.Close()
	enough := errors.New("enough")
	ctx, cancel := context.WithCancelCause(s.ctx)
	var watcher sync.WaitGroup
	defer watcher.Wait()
	defer cancel(nil)
	watcher.Go(func() {
		for concurrent.Sleep(ctx, 10*time.Millisecond) == nil {
			if run, err := conn.Latest(ctx); err == nil && run.Committed > 0 {
				cancel(enough)
			}
		}
	})
	post, err := drey.Sample(ctx, centredSchools, schoolScores, drey.Cluster(""), drey.Chains(1), drey.Draws(10_000_000))
	if !errors.Is(err, enough) || post == nil {
		t.Fatal(post, err)
	}
	run, err := conn.Latest(s.ctx)
	must(t, err)
	if draws := post.Draws("mu").Shape()[1]; run.State != transport.Stopped || uint64(draws) != run.Committed {
		t.Errorf("%d draws of %+v", draws, run)
	}
}
