package cli

import (
	"errors"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/pkg/store"
)

// liking returns the configuration of a run of a model with what --like takes of an earlier one.
func (r *runFlags) liking(cfg plan.Config, m plan.Model) (_ plan.Config, err error) {
	if r.like == "" {
		return cfg, nil
	}
	for _, name := range []string{"init", "init-strategy", "inverse-mass-matrix", "transport"} {
		if r.flags.Changed(name) {
			return cfg, usage("%s: --like sets the initial values and the mass matrix: leave out --%s", r.command, name)
		}
	}
	d, err := results.Open(r.like)
	if err != nil {
		return cfg, usage("--like: %w", err)
	}
	defer func() { err = errors.Join(err, d.Close()) }()
	sites := map[string]results.Array{}
	read := func(site string, chain, draw int, dst []float64) (err error) {
		if sites[site] == nil {
			if sites[site], err = d.Site(site, store.Sampling); err != nil {
				return err
			}
		}
		return sites[site].Draw(dst, chain, draw)
	}
	if cfg, err = cfg.Like(m, plan.Earlier{Run: d.Run(), Draws: d.Len(store.Sampling), Read: read}); err != nil {
		return cfg, usage("--like %s: %w", r.like, err)
	}
	return cfg, nil
}
