package sink

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"sync"

	"github.com/drey-sampler/drey/pkg/diag"
	"github.com/drey-sampler/drey/pkg/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// CheckStopRule reports whether a run's stop rule holds for the first draws of each chain, all of which must be
// committed, and describes the diagnostics that decide it. They are computed exactly, over all those draws, so the
// answer depends only on the ledger and not on who asks or when.
//
// The rule covers every parameter with no NaN among its draws; the others have no diagnostics. One failing parameter is
// enough, so the parameter that failed last time is checked first, and the rest are read only once it passes. Indexes
// read by the previous check are reused, so only the draws are read again. CheckStopRule returns promptly after ctx
// ends.
func (s *Sink) CheckStopRule(ctx context.Context, l View, run transport.RunID, draws uint64) (holds bool, figures string, err error) {
	m, err := l.Manifest(ctx, run)
	if err != nil {
		return false, "", err
	}
	if !due(draws / (uint64(m.Block) * uint64(max(1, m.Stop.Every)))) {
		return false, fmt.Sprintf("not asked after %d draws of each chain", draws), nil
	}
	if err := s.catchUp(ctx, l, run); err != nil {
		return false, "", err
	}
	last := s.ruleState(run)
	r, err := last.indexes.Open(s.cfg.Path(run))
	if err != nil {
		return false, "", err
	}
	defer func() { err = errors.Join(err, r.Close()) }()
	if n := r.Len(store.Sampling); uint64(n) < draws {
		return false, "", fmt.Errorf("run %s has %d draws of each chain in the store, its rule is about %d", run, n, draws)
	}
	all := ruleParameters(&r.Run().Schema)
	if i := slices.Index(all, last.lastFailed()); i > 0 {
		all = slices.Concat(all[i:i+1], all[:i], all[i+1:])
	}
	return last.check(ctx, r, &m.Stop, all, int(draws))
}

// due reports whether the rule is evaluated at its n-th opportunity: at each of the first few, then whenever the draws
// have grown by a quarter. A check takes time proportional to the number of draws, so all checks together cost about
// five times the last.
func due(n uint64) bool {
	next := uint64(1)
	for next < n {
		next += max(1, next/4)
	}
	return next == n
}

// maxCheckBytes bounds the draws that a check holds in memory when it reads more than one parameter.
const maxCheckBytes = 64 << 20

// check evaluates a rule on the first draws of each chain, reading one parameter first and then growing batches.
func (j *ruleState) check(ctx context.Context, r *store.Reader, rule *transport.StopRule, all []parameter, draws int) (holds bool, figures string, err error) {
	after := fmt.Sprintf("after %d draws of each chain", draws)
	bound := diag.Bound{RHat: rule.RHat, ESS: rule.ESS}
	rhat, ess := math.NaN(), math.NaN()
	most := max(1, maxCheckBytes/max(1, 8*draws*r.Run().Settings.Chains))
	var w diag.Workspace
	var held [][][]float64
	for i, together := 0, 1; i < len(all); i++ {
		if len(held) == 0 {
			some := all[i:min(i+together, len(all))]
			wanted := make([]store.Element, len(some))
			for k, p := range some {
				wanted[k] = p.Element
			}
			if held, err = r.Elements(ctx, store.Sampling, draws, wanted); err != nil {
				return false, "", err
			}
			together = min(4*together, most)
		}
		p := all[i]
		chains := held[0]
		held = held[1:]
		if undefined(chains) {
			continue
		}
		x := diag.Figures{ESS: math.Inf(1), Meet: true} // a constant parameter has no distribution to estimate
		if !constant(chains) {
			if x, err = w.Meet(ctx, chains, bound); err != nil {
				return false, "", err
			}
		}
		if !x.Meet {
			j.setFailed(p)
			return false, fmt.Sprintf("%s of %s %s", describeFailure(x, bound), p.name, after), nil
		}
		if !(rhat >= x.RHat) {
			rhat = x.RHat
		}
		if !(ess <= x.ESS) {
			ess = x.ESS
		}
	}
	if math.IsNaN(ess) {
		return false, "every parameter is NaN in some draws " + after, nil
	}
	return true, fmt.Sprintf("largest R-hat %.4g, smallest ESS %.4g %s", rhat, ess, after), nil
}

// parameter is a scalar that the stop rule covers.
type parameter struct {
	store.Element
	name string
}

// ruleParameters returns a run's parameters in column order.
func ruleParameters(schema *store.Schema) []parameter {
	var out []parameter
	for _, site := range schema.Sites {
		if site.Kind == store.Auxiliary {
			continue
		}
		for k, name := range store.FlatNames(site) {
			out = append(out, parameter{store.Element{Site: site.Name, Index: k}, name})
		}
	}
	return out
}

// ruleState carries state from one check of a run's stop rule to the next.
type ruleState struct {
	indexes store.Indexes

	mu     sync.Mutex // guards the field below
	failed parameter  // the parameter that failed the last check
}

// ruleState returns a run's ruleState.
func (s *Sink) ruleState(run transport.RunID) *ruleState {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ruleStates[run] == nil {
		s.ruleStates[run] = new(ruleState)
	}
	return s.ruleStates[run]
}

// lastFailed returns the parameter that failed the last check.
func (j *ruleState) lastFailed() parameter {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.failed
}

func (j *ruleState) setFailed(p parameter) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.failed = p
}

// describeFailure names the diagnostic that violates a bound. A worse value may exist, since the search stops at the
// first.
func describeFailure(x diag.Figures, bound diag.Bound) string {
	if bound.ESS != 0 && !(x.ESS >= bound.ESS) {
		return fmt.Sprintf("ESS of at most %.4g", x.ESS)
	}
	return fmt.Sprintf("R-hat of at least %.4g", x.RHat)
}

// undefined reports whether any draw is NaN.
func undefined(chains [][]float64) bool {
	return slices.ContainsFunc(chains, func(c []float64) bool { return slices.ContainsFunc(c, math.IsNaN) })
}

// constant reports whether all draws are equal, as they may be for a deterministic site.
func constant(chains [][]float64) bool {
	for _, c := range chains {
		for _, x := range c {
			if x != chains[0][0] {
				return false
			}
		}
	}
	return true
}
