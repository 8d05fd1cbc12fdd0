//go:build !dreytrace

package drey

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/drey-sampler/drey/internal/analysis/evidence"
	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/run/remote"
	"github.com/drey-sampler/drey/internal/run/source"
	"github.com/drey-sampler/drey/internal/sampler/dispatch"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/internal/system/desktop"
	"github.com/drey-sampler/drey/internal/view/progress"
)

// Cluster makes [Sample], [Fit], [Formula], [Stan] and [ProgramFile.Sample] run on a cluster, like drey run --cluster. The
// address is nats://HOST:PORT or the name of a cluster of drey up; "" means $DREY_CLUSTER, or else the latest drey up.
// Workers with this version of drey and the same engine give the draws of a local run with as many chains, if both
// stream the table or neither does: on a cluster, the workers' memory decides.
//
// When the context is cancelled, the run is stopped, and its draws so far are downloaded for up to 30 s. The cluster
// keeps its copy of every run. The option is an error with [Overwrite], [SampleEach] and [Main].
func Cluster(address string) Option {
	return func(s *settings) {
		target := func() remote.Cluster { // later options may change it
			return remote.Cluster{Address: address, Certs: s.certs, Notices: cmp.Or(s.progress, io.Discard)}
		}
		s.cluster = func(ctx context.Context, cfg plan.Config, m source.Model, in source.Request) (results.Draws, modeldata.Model, error) {
			return sampleOnCluster(ctx, target(), remote.Order{Name: m.Definition.Name, Model: m, Data: in, Config: cfg, Notice: s.notice})
		}
	}
}

// Certs sets the directory of credentials from drey certs for [Cluster]. The default is $DREY_CERTS, or the credentials
// that drey up has stored for its cluster.
func Certs(dir string) Option { return func(s *settings) { s.certs = dir } }

// sampler binds a model and makes its run. The draws are nil if there are none, and may come with an error. Only [Cluster] refers to the
// sampler for clusters, so the linker drops it from programs without that option.
type sampler func(context.Context, plan.Config, source.Model, source.Request) (results.Draws, modeldata.Model, error)

// sampleOnCluster completes an order, and downloads its run into the directory of its configuration or, without one, into memory.
func sampleOnCluster(ctx context.Context, target remote.Cluster, o remote.Order) (_ results.Draws, m modeldata.Model, err error) {
	cfg := &o.Config
	if cfg.Overwrite {
		return nil, m, errors.New("the option Overwrite does not apply to a cluster: its run is downloaded into a new or empty directory")
	}
	open := results.Open
	if cfg.Dir == "" {
		if cfg.Dir, err = os.MkdirTemp("", "drey-pull-"); err != nil {
			return nil, m, err
		}
		defer func() { err = errors.Join(err, os.RemoveAll(cfg.Dir)) }()
		open = results.Load
	}
	if err := errors.Join(cfg.Validate(), cfg.CheckTrajectory(), makeEmptyDir(cfg.Dir)); err != nil {
		return nil, m, err
	}
	if o.SeedDrawn = cfg.Seed == nil; o.SeedDrawn {
		if cfg.Seed, err = prepared.DrawSeed(); err != nil {
			return nil, m, err
		}
	}
	o.Terms, o.Bind, o.KeepsModel = dispatch.DefaultClusterOptions(), source.Bind, true
	lines := progress.NewLines(target.Notices)
	placed, downloaded, cause := target.Sample(ctx, o, func(s remote.Snapshot) {
		lines.Update(progress.Run{Progress: local.Progress{Status: s.Status}, Workers: s.Workers, Rows: s.Rows})
	})
	if m = placed.Model; !downloaded {
		return nil, m, cause
	}
	draws, err := open(cfg.Dir)
	if cause == nil && err == nil {
		r := new(fitted.Host).Wrap(draws, m)
		r.Dir = cfg.Dir
		evidence.Ensure(r)
	}
	return draws, m, errors.Join(cause, err)
}

// makeEmptyDir creates the directory for a download before the run starts, so that a bad path wastes no work.
func makeEmptyDir(dir string) error {
	if entries, err := desktop.ReadDir(dir); err == nil && len(entries) > 0 {
		return fmt.Errorf("%s is not empty: choose another directory", dir)
	}
	return os.MkdirAll(dir, 0o755)
}
