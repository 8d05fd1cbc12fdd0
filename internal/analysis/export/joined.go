package export

import (
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/diag"
)

// This file joins the many short chains of --chains auto into a few long ones, for ArviZ and R (ADR 0106).

// joining gives the chains and draws of a run as it was sampled, and as other tools get it.
type joining struct {
	From [2]int `json:"from"`
	To   [2]int `json:"to"`
}

// joiningOf returns nil if the chains stay as they are. That is so if the user chose their number, and if they fail drey's
// own R-hat, since joining would average a drift or a stray chain away.
func joiningOf(run *fitted.Run) (*joining, error) {
	chains, draws := run.Info.Settings.Chains, run.Draws.Len(store.Sampling)
	joined := diag.JoinedChains(chains, draws)
	automatic := run.Info.Schema.SampleStats && run.Info.Defaults["chains"] != ""
	if !automatic || joined == chains || !diag.EnoughDraws(chains, draws) {
		return nil, nil
	}
	s, err := results.Brief(run.Draws, 0.9)
	if err != nil || !s.ChainsAgree() {
		return nil, err
	}
	return &joining{[2]int{chains, draws}, [2]int{joined, chains * draws / joined}}, nil
}

// joinChains reshapes the posterior and the groups that were computed from its draws. Their elements keep their order.
func (e *collector) joinChains() error {
	j, err := joiningOf(e.run)
	if j == nil {
		return err
	}
	for _, g := range e.groups {
		for i, v := range g.Variables {
			if v.IsDrawn() && [2]int(v.Shape) == j.From && !strings.HasPrefix(g.Name, warmupPrefix) {
				g.Variables[i].Shape = slices.Concat(j.To[:], v.Shape[2:])
			}
		}
	}
	e.run.Notef("Note: the %d chains are joined into %d, because ArviZ's R-hat needs long chains.", j.From[0], j.To[0])
	return nil
}
