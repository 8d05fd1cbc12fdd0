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

// Holds reports whether a run's stop rule holds for the first draws of each chain, all of which are in the ledger, and the figures
// that say so. They are the exact ones, over all these draws: the answer is a function of the ledger, whoever asks, and when.
//
// The rule is about every parameter without a NaN among its draws: others never have figures. So one for which it does not hold is enough to
// say so, and its figures are told: the one that had the last answer be no is asked first, others are read only once it is yes. Of what was
// stored before the last judgement only draws are read again. Holds ends soon after ctx does.
func (s *Sink) Holds(ctx context.Context, l View, run transport.RunID, draws uint64) (holds bool, figures string, err error) {
	m, err := l.Manifest(ctx, run)
	if err != nil {
		return false, "", err
	}
	if !due(draws / (uint64(m.Block) * uint64(max(1, m.Stop.Every)))) {
		return false, fmt.Sprintf("not asked after %d draws of each chain", draws), nil
	}
	if err := s.whole(ctx, l, run); err != nil {
		return false, "", err
	}
	last := s.judgement(run)
	r, err := last.indexes.Open(s.cfg.Path(run))
	if err != nil {
		return false, "", err
	}
	defer func() { err = errors.Join(err, r.Close()) }()
	if n := r.Len(store.Sampling); uint64(n) < draws {
		return false, "", fmt.Errorf("run %s has %d draws of each chain in the store, its rule is about %d", run, n, draws)
	}
	all := judged(&r.Run().Schema)
	if i := slices.Index(all, last.doubtful()); i > 0 {
		all = slices.Concat(all[i:i+1], all[:i], all[i+1:])
	}
	return last.judge(ctx, r, &m.Stop, all, int(draws))
}

// due reports whether a rule is asked the n-th time that it could be: the first few times, then each time of a quarter more draws. A
// judgement takes time in proportion to all draws, so that all of them take about five times that of the last.
func due(n uint64) bool {
	next := uint64(1)
	for next < n {
		next += max(1, next/4)
	}
	return next == n
}

// heldBytes bounds the draws that a judgement has in memory, of more than one parameter.
const heldBytes = 64 << 20

// judge asks a rule of the first draws of each chain, of one parameter, then of more and more at a time.
func (j *judgement) judge(ctx context.Context, r *store.Reader, rule *transport.StopRule, all []parameter, draws int) (holds bool, figures string, err error) {
	after := fmt.Sprintf("after %d draws of each chain", draws)
	bound := diag.Bound{RHat: rule.RHat, ESS: rule.ESS}
	rhat, ess := math.NaN(), math.NaN()
	most := max(1, heldBytes/max(1, 8*draws*r.Run().Settings.Chains))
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
		x := diag.Figures{ESS: math.Inf(1), Meet: true} // of one that is constant: it has no distribution to estimate
		if !constant(chains) {
			if x, err = w.Meet(ctx, chains, bound); err != nil {
				return false, "", err
			}
		}
		if !x.Meet {
			j.doubts(p)
			return false, fmt.Sprintf("%s of %s %s", lacking(x, bound), p.name, after), nil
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

// parameter is a number of each draw that a rule is about.
type parameter struct {
	store.Element
	name string
}

// judged returns the parameters of a run, in the order of its columns.
func judged(schema *store.Schema) []parameter {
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

// judgement is what one judgement of a run's rule leaves for the next.
type judgement struct {
	indexes store.Indexes

	mu      sync.Mutex // guards the field below
	doubted parameter  // for which the rule did not hold
}

// judgement returns that of a run.
func (s *Sink) judgement(run transport.RunID) *judgement {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.judged[run] == nil {
		s.judged[run] = new(judgement)
	}
	return s.judged[run]
}

// doubtful returns the parameter for which the rule did not hold when it was asked last.
func (j *judgement) doubtful() parameter {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.doubted
}

func (j *judgement) doubts(p parameter) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.doubted = p
}

// lacking says which figure does not meet a bound. There may be a worse one, which nobody looked for.
func lacking(x diag.Figures, bound diag.Bound) string {
	if bound.ESS != 0 && !(x.ESS >= bound.ESS) {
		return fmt.Sprintf("ESS of at most %.4g", x.ESS)
	}
	return fmt.Sprintf("R-hat of at least %.4g", x.RHat)
}

// undefined reports whether a draw is NaN.
func undefined(chains [][]float64) bool {
	return slices.ContainsFunc(chains, func(c []float64) bool { return slices.ContainsFunc(c, math.IsNaN) })
}

// constant reports whether all draws are equal, as those of a deterministic site may be.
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
