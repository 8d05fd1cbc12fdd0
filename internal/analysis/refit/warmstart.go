package refit

import (
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/sampler/initial"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/warmstart"
	"github.com/drey-sampler/drey/internal/store"
)

// WarmStart returns cfg with the initial values and the mass matrix of an earlier run of the model m.
func WarmStart(cfg plan.Config, m modeldata.Model, earlier results.Draws) (plan.Config, error) {
	sites := map[string]results.Array{}
	read := func(site string, chain, draw int, dst []float64) (err error) {
		if sites[site] == nil {
			if sites[site], err = earlier.Site(site, store.Sampling); err != nil {
				return err
			}
		}
		return sites[site].Draw(dst, chain, draw)
	}
	return initial.WarmStart(cfg, m, warmstart.PreviousRun{Run: earlier.Run(), Draws: earlier.Len(store.Sampling), Read: read})
}
