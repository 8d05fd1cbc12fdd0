package progress

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/internal/text/screen"
	"github.com/drey-sampler/drey/internal/view/summary"
	"github.com/drey-sampler/drey/pkg/transport"
)

// Numbers of rows that are shown at most, of what may be long; fewer on a small terminal.
const (
	mostParameters  = 8
	mostWorkers     = 12
	mostDivergences = 3
	mostPlaces      = 3
	mostChains      = 8
	mostNames       = 4 // of a position
)

// worst returns the parameters that are worst by R-hat and by ESS, one of each in turn. What is not known is the worst.
func worst(all []transport.ParameterStatus) []transport.ParameterStatus {
	by := func(of func(p *transport.ParameterStatus) float64) []int {
		order := make([]int, len(all))
		for i := range order {
			order[i] = i
		}
		slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(of(&all[a]), of(&all[b])) }) // NaN is before all others
		return order
	}
	rhat := by(func(p *transport.ParameterStatus) float64 { return -p.RHat })
	ess := by(func(p *transport.ParameterStatus) float64 { return p.ESS })
	var out []transport.ParameterStatus
	taken := make([]bool, len(all))
	for i := range all {
		for _, k := range []int{rhat[i], ess[i]} {
			if !taken[k] && len(out) < mostParameters {
				out, taken[k] = append(out, all[k]), true
			}
		}
	}
	return out
}

// parameterRows are the worst parameters, by ArviZ's names of what is known of them.
func parameterRows(r *Run, columns int) []string {
	s := r.Status
	if len(s.Parameters) == 0 {
		begun := 0
		for _, c := range s.Chains {
			if !math.IsNaN(c.Acceptance) {
				begun++
			}
		}
		if begun == 0 {
			return nil
		}
		return []string{fmt.Sprintf("parameters: no estimates until all chains have draws (%d have some)", begun)}
	}
	shown := worst(s.Parameters)
	names, rows := []string{"worst parameters"}, []string{fmt.Sprintf(" %9s %9s %9s %8s %6s", "mean", "sd", "mcse_mean", "ess_mean", "r_hat")}
	for _, p := range shown {
		names = append(names, p.Name)
		rows = append(rows, fmt.Sprintf(" %9s %9s %9s %8s %6s", number(p.Mean), number(p.SD), number(p.MCSE), amount(p.ESS), ratio(p.RHat)))
	}
	if !math.IsNaN(s.NestedRHat) {
		rows[0] += " nested"
		for i, p := range shown {
			rows[i+1] += fmt.Sprintf(" %6s", ratio(p.NestedRHat))
		}
	}
	lines := beside(names, rows, columns)
	if len(shown) < len(s.Parameters) && !r.here() {
		lines = append(lines, fmt.Sprintf("… others: drey summary %s --all", s.Run))
	}
	return lines
}

// beside puts names before rows of equal width, in lines of at most so many columns.
func beside(names, rows []string, columns int) []string {
	names = screen.Names(names, columns-screen.Width(rows[0]))
	width := 0
	for _, name := range names {
		width = max(width, screen.Width(name))
	}
	lines := make([]string, len(rows))
	for i := range rows {
		lines[i] = screen.Pad(names[i], width) + rows[i]
	}
	return lines
}

// node is what a worker does of a run.
type node struct {
	name             string
	packs, chains    int
	step, acceptance float64 // means over its chains
	leapfrogs, lag   float64 // per second; blocks behind the foremost pack
	draining, seen   bool
	silent           time.Duration
}

// nodes returns what each worker does, the one that holds most packs first.
func nodes(r *Run) []*node {
	byName := map[string]*node{}
	var all []*node
	at := func(name string) *node {
		if byName[name] == nil {
			byName[name] = &node{name: name}
			all = append(all, byName[name])
		}
		return byName[name]
	}
	for _, l := range r.Status.Leases {
		if l.Worker == "" && r.Status.State.Ended() {
			continue // nobody needs it
		}
		n := at(cmp.Or(l.Worker, "(unassigned)"))
		n.packs++
		n.lag = math.Max(n.lag, float64(l.Behind))
	}
	for _, ch := range r.Status.Chains {
		n := at(cmp.Or(ch.Worker, "(unassigned)"))
		n.chains++
		n.step += (ch.StepSize - n.step) / float64(n.chains)
		n.acceptance += (ch.Acceptance - n.acceptance) / float64(n.chains)
	}
	for _, w := range r.Workers {
		n := at(string(w.Worker))
		n.seen, n.leapfrogs, n.draining = true, w.LeapfrogRate, w.Draining
		n.silent = silence(w)
	}
	slices.SortStableFunc(all, func(a, b *node) int {
		return cmp.Or(cmp.Compare(b.packs, a.packs), cmp.Compare(a.name, b.name))
	})
	return all
}

// silence returns for how long nothing was heard of a worker.
func silence(w transport.WorkerSummary) time.Duration {
	return time.Duration(min(w.SinceMillis, uint64(math.MaxInt64/time.Millisecond))) * time.Millisecond
}

// silentAfter is how long nothing may be heard of a worker until the view says so: several heartbeats.
const silentAfter = 5 * time.Second

func workerRows(r *Run, columns int) []string {
	all := nodes(r)
	if len(all) == 0 {
		return []string{"no workers: start some with drey worker"}
	}
	names, rows := []string{"worker"}, []string{fmt.Sprintf(" %5s %6s %9s %10s %11s %6s", "packs", "chains", "step size", "acceptance", "leapfrogs/s", "behind")}
	var states []string
	for _, n := range all[:min(len(all), mostWorkers)] {
		chains, step, acceptance := "-", "-", "-" // before all packs have draws
		if n.chains > 0 || n.packs == 0 {
			chains = strconv.Itoa(n.chains)
		}
		if n.chains > 0 {
			step, acceptance = number(n.step), number(n.acceptance)
		}
		names = append(names, n.name)
		rows = append(rows, fmt.Sprintf(" %5d %6s %9s %10s %11s %6.0f", n.packs, chains, step, acceptance, metric(n.leapfrogs), n.lag))
		switch {
		case n.draining:
			states = append(states, "  draining")
		case n.seen && n.silent > silentAfter:
			states = append(states, "  silent for "+short(n.silent))
		default:
			states = append(states, "")
		}
	}
	longest := 0
	for _, state := range states {
		longest = max(longest, len(state))
	}
	lines := beside(names, rows, columns-longest)
	for i, state := range states {
		lines[i+1] += state
	}
	if more := len(all) - mostWorkers; more > 0 {
		lines = append(lines, fmt.Sprintf("… and %d more", more))
	}
	return lines
}

// heldRows says how much of the rows workers have in memory, and how many passes a second each takes part in.
func heldRows(r *Run) string {
	if len(r.Rows) == 0 || r.Status.State.Ended() {
		return ""
	}
	var all []string
	title := "rows in memory: "
	for _, w := range r.Rows[:min(len(r.Rows), mostWorkers)] {
		if w.Of == 0 { // what they share is no rows
			title, all = "replicas run on: ", append(all, fmt.Sprintf("%s, %s rounds/s", w.Worker, metric(w.Rate)))
			continue
		}
		all = append(all, fmt.Sprintf("%s %.0f %%, %s passes/s", w.Worker, 100*float64(w.Held)/float64(w.Of), metric(w.Rate)))
	}
	if more := len(r.Rows) - mostWorkers; more > 0 {
		all = append(all, fmt.Sprintf("and %d more", more))
	}
	return title + strings.Join(all, "; ")
}

// divergenceRows say where divergences gather, and where the latest were.
func divergenceRows(s *transport.RunStatus) []string {
	var lines, where []string
	for _, p := range s.Places[:min(len(s.Places), mostPlaces)] {
		where = append(where, summary.Tail(p.Name, int(p.Count), int(p.Low), int(p.High)))
	}
	if len(where) > 0 {
		lines = append(lines, "divergences cluster where "+strings.Join(where, ", "))
	}
	for i, p := range slices.Backward(s.Points) {
		if len(s.Points)-i > mostDivergences {
			break
		}
		var at []string
		for k, x := range p.Position {
			if k == mostNames || k == len(s.Names) {
				at = append(at, "…")
				break
			}
			at = append(at, fmt.Sprintf("%s = %s", s.Names[k], number(x)))
		}
		lines = append(lines, fmt.Sprintf("diverged: chain %d, draw %d, from %s", p.Chain, p.Draw, strings.Join(at, ", ")))
	}
	return lines
}

// suspectRows name the chains that ended warmup unlike the others.
func suspectRows(s *transport.RunStatus) []string {
	if len(s.Suspects) == 0 {
		return nil
	}
	return []string{"outlying log density after warmup, possibly a separate mode: chains " + phrase.Some(s.Suspects, mostChains)}
}

// lateRows say which packs the decisions of warmup did without.
func lateRows(s *transport.RunStatus) []string {
	var lines []string
	for _, l := range s.Late {
		lines = append(lines, fmt.Sprintf("warmup window %d adapted from %s, excluding late packs: %s", l.Window, summary.Count(l.Included, "pack"), phrase.Some(l.Excluded, mostChains)))
	}
	return lines
}

// chainRows are the chains, in so many rows at most. Where there are more, they are those that others wait for, that diverge most, and whose
// acceptance rate is lowest.
func chainRows(r *Run, rows int) []string {
	all := slices.Clone(r.Status.Chains)
	more := len(all) - min(mostChains, rows-1)
	if more > 0 { // which a row says
		more = len(all) - min(mostChains, rows-2)
	}
	if len(all) == 0 || more >= len(all) {
		return nil
	}
	behind := func(c transport.ChainStatus) int { // in tenths: all move on
		if r.here() {
			return int(10 * r.Shares[c.Chain])
		}
		return 0
	}
	if more > 0 {
		slices.SortStableFunc(all, func(a, b transport.ChainStatus) int {
			return cmp.Or(cmp.Compare(behind(a), behind(b)), cmp.Compare(b.Divergences, a.Divergences), cmp.Compare(a.Acceptance, b.Acceptance))
		})
		all = all[:len(all)-more]
		slices.SortFunc(all, func(a, b transport.ChainStatus) int { return cmp.Compare(a.Chain, b.Chain) })
	}
	head, done := "chain", func(transport.ChainStatus) string { return "" }
	if r.here() {
		head, done = "chain  "+screen.Pad("done", barWidth), func(c transport.ChainStatus) string { return "  " + bar(r.Shares[c.Chain], barWidth) }
	}
	lines := []string{fmt.Sprintf("%s %11s %11s %7s %12s %12s", head, "step size", "acceptance", "bfmi", "leapfrogs", "divergences")}
	for _, c := range all {
		lines = append(lines, fmt.Sprintf("%5d%s %11s %11s %7s %12s %12d", c.Chain, done(c), number(c.StepSize), number(c.Acceptance), number(c.EBFMI), metric(float64(c.Leapfrogs)), c.Divergences))
	}
	if more > 0 {
		lines = append(lines, fmt.Sprintf("… and %d more", more))
	}
	return lines
}
