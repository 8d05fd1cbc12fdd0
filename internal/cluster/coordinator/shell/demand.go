package shell

import (
	"strings"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
)

// Demand is the work that a run has for workers.
type Demand struct {
	Engine string // required engine, or "" for any
	Packs  int    // unfinished packs
}

// Demand returns the demand of each active run, in order of submission, and whether this coordinator is the leader.
func (s *Shell) Demand() (out []Demand, leads bool) {
	if !s.leads.Load() {
		return nil, false
	}
	s.cfg.Machine.View(func(m *coordinator.Machine) {
		for _, id := range m.Runs() {
			if p, _ := m.Progress(id); p.Status != coordinator.Running {
				continue
			}
			r, _ := m.Run(id)
			d, blocks := Demand{Engine: r.Spec.Engine}, m.Blocks(id)
			if r.Class != "" { // the run has started
				d.Engine, _, _ = strings.Cut(r.Class, " ")
			}
			for _, p := range r.Packs {
				if p.Blocks < blocks {
					d.Packs++
				}
			}
			out = append(out, d)
		}
	})
	return out, true
}
