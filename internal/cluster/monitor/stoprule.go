package monitor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"math"
	"slices"
	"sync"

	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/verdict"
	"github.com/drey-sampler/drey/pkg/diag"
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
func (m *Monitor) CheckStopRule(ctx context.Context, src Source, run transport.RunID, draws uint64) (holds bool, figures string, err error) {
	manifest, err := src.Manifest(ctx, run)
	if err != nil {
		return false, "", err
	}
	if !due(draws/(uint64(manifest.Block)*uint64(max(1, manifest.Stop.Every)))) || transitions(manifest, draws) < leastWork(manifest, minTransitions) {
		return false, fmt.Sprintf("not checked after %d draws of each chain", draws), nil
	}
	if err := src.CatchUp(ctx, run); err != nil {
		return false, "", err
	}
	last := m.ruleState(run)
	r := m.cfg.Draws
	if r == nil {
		var files *store.Reader
		if files, err = last.indexes.Open(m.cfg.Path(run)); err != nil {
			return false, "", err
		}
		defer func() { err = errors.Join(err, files.Close()) }()
		r = verdict.OnDisk{Reader: files}
	}
	if n := r.Len(store.Sampling); uint64(n) < draws {
		return false, "", fmt.Errorf("run %s has %d draws of each chain in the store, its rule is about %d", run, n, draws)
	}
	if enough, err := explored(r, manifest, draws); !enough {
		return false, fmt.Sprintf("too few gradients after %d draws of each chain", draws), err
	}
	all := ruleParameters(&r.Run().Schema)
	if i := slices.Index(all, last.lastFailed()); i > 0 {
		all = slices.Concat(all[i:i+1], all[:i], all[i+1:])
	}
	return last.check(ctx, r, manifest, all, int(draws))
}

// due reports whether the rule is evaluated at its n-th opportunity: at each of the first few, then whenever the draws
// have grown by a quarter. A check takes time proportional to the number of draws, so all checks together cost about
// five times the last.
func due(n uint64) bool { return nextDue(n) == n }

// nextDue returns the first opportunity from the n-th on that is due.
func nextDue(n uint64) uint64 {
	next := uint64(1)
	for next < n {
		next += max(1, next/4)
	}
	return next
}

// maxCheckBytes bounds the draws that a check holds in memory when it reads more than one parameter.
const maxCheckBytes = 64 << 20

// check evaluates a rule on the first draws of each chain. It applies the definition of convergence in package diag to
// the same columns as a summary.
func (j *ruleState) check(ctx context.Context, r verdict.Draws, m *transport.Manifest, all []parameter, draws int) (holds bool, figures string, err error) {
	after := fmt.Sprintf("after %d draws of each chain", draws)
	chains := r.Run().Settings.Chains
	target := thresholds(&m.Stop, chains)
	if target.ESS >= diag.MinESS(chains) && !diag.EnoughDraws(chains, draws) {
		return false, "too few draws for R-hat and ESS " + after, nil
	}
	bound := diag.Bound{RHat: target.RHat, ESS: diag.LeastESSThreshold(target.ESS, chains, len(all))}
	recorded := recordedRule(m)
	allowsChance := m.Stop.RHat == 0 && recorded != nil // a given threshold holds for every parameter
	if allowsChance {
		bound.RHat = diag.MostRHatThreshold(chains, len(all))
	}
	rhat, ess, slowest := math.NaN(), math.NaN(), parameter{}
	var rhats, joined, sizes []float64
	w := diag.Workspace{Columns: len(all)}
	for c, err := range columns(ctx, r, all, draws) {
		if err != nil {
			return false, "", err
		}
		x := diag.Figures{ESS: math.Inf(1), Meet: true} // a constant parameter has no distribution to estimate
		if !constant(c.draws) {
			if x, err = w.Meet(ctx, c.draws, bound); err != nil {
				return false, "", err
			}
			if x.Meet && recorded != nil && recorded.JoinedChains {
				joined = append(joined, w.JoinedRHat())
			}
		}
		if !x.Meet {
			j.setFailed(c.parameter)
			j.forecast.record(draws, x, bound)
			return false, fmt.Sprintf("%s of %s %s", describeFailure(x, bound), c.name, after), nil
		}
		if !(rhat >= x.RHat) {
			rhat = x.RHat
		}
		if !(ess <= x.ESS) {
			ess, slowest = x.ESS, c.parameter
		}
		rhats, sizes = append(rhats, x.RHat), append(sizes, x.ESS)
	}
	if math.IsNaN(ess) {
		return false, "every parameter is NaN in some draws " + after, nil
	}
	if ess < diag.ESSThreshold(target.ESS, chains, sizes) {
		j.setFailed(slowest)
		j.forecast.record(draws, diag.Figures{ESS: ess}, target)
		return false, fmt.Sprintf("ESS of at most %.4g of %s %s", ess, slowest.name, after), nil
	}
	if allowsChance && rhat > diag.RHatThreshold(chains, len(all), rhats) {
		return false, fmt.Sprintf("largest R-hat %.4g %s", rhat, after), nil
	}
	if len(joined) > 0 && slices.Max(joined) > diag.RHatThreshold(diag.FewChains, len(all), joined) {
		return false, fmt.Sprintf("largest R-hat of the joined chains %.4g %s", slices.Max(joined), after), nil
	}
	return true, fmt.Sprintf("largest R-hat %.4g, smallest ESS %.4g %s", rhat, ess, after), nil
}

// column holds the draws of a parameter, or of the indicator of one of its values.
type column struct {
	parameter
	draws [][]float64
}

// columns yields the first draws of the parameters that have no NaN, reading one parameter first and then growing
// batches.
func columns(ctx context.Context, r verdict.Draws, all []parameter, draws int) iter.Seq2[column, error] {
	most := max(1, maxCheckBytes/max(1, 8*draws*r.Run().Settings.Chains))
	return func(yield func(column, error) bool) {
		for first, together := 0, 1; first < len(all); first, together = first+together, min(4*together, most) {
			some := all[first:min(first+together, len(all))]
			wanted := make([]store.Element, len(some))
			for k, p := range some {
				wanted[k] = p.Element
			}
			held, err := r.Elements(ctx, store.Sampling, draws, wanted)
			if err != nil {
				yield(column{}, err)
				return
			}
			for k, p := range some {
				series := held[k : k+1]
				if p.discrete {
					if _, indicators := diag.States(held[k]); indicators != nil {
						series = indicators
					}
				}
				for _, x := range series {
					if !undefined(x) && !yield(column{p, x}, nil) {
						return
					}
				}
			}
		}
	}
}

// thresholds returns a rule's thresholds. Without one for R-hat it has the verdict's. So it has for the ESS of many
// chains, whose R-hat does not bound their ESS.
func thresholds(rule *transport.StopRule, chains int) diag.Bound {
	bound := diag.Bound{RHat: cmp.Or(rule.RHat, diag.MaxRHat), ESS: rule.ESS}
	if chains > diag.FewChains {
		bound.ESS = cmp.Or(rule.ESS, diag.MinESS(chains))
	}
	return bound
}

// parameter is a scalar that the stop rule covers.
type parameter struct {
	store.Element
	name     string
	discrete bool
}

// ruleParameters returns a run's parameters in column order.
func ruleParameters(schema *store.Schema) []parameter {
	var out []parameter
	for _, site := range schema.Sites {
		if site.Kind == store.Auxiliary {
			continue
		}
		for k, name := range store.FlatNames(site) {
			out = append(out, parameter{store.Element{Site: site.Name, Index: k}, name, site.Kind == store.Discrete})
		}
	}
	return out
}

// ruleState carries state from one check of a run's stop rule to the next.
type ruleState struct {
	indexes  store.Indexes
	forecast forecast

	mu     sync.Mutex // guards the field below
	failed parameter  // the parameter that failed the last check
}

// ruleState returns a run's ruleState.
func (m *Monitor) ruleState(run transport.RunID) *ruleState {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.rules[run] == nil {
		m.rules[run] = new(ruleState)
	}
	return m.rules[run]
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
