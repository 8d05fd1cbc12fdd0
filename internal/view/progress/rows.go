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

// Maximum lengths of lists; a small terminal shows fewer.
const (
	maxParameters  = 8
	maxWorkers     = 12
	maxDivergences = 3
	maxPlaces      = 3
	maxChains      = 8
	maxNames       = 4 // of a position
)

// WorstFirst orders parameters by taking the worst remaining by R-hat and by ESS in turn. Unknown values are the worst.
func WorstFirst(all []transport.ParameterStatus) []transport.ParameterStatus {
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
			if !taken[k] {
				out, taken[k] = append(out, all[k]), true
			}
		}
	}
	return out
}

// parameterRows lists the worst parameters, under ArviZ's column names.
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
	shown := WorstFirst(s.Parameters)[:min(len(s.Parameters), maxParameters)]
	ess := "ess_bulk"
	if s.State.Ended() { // the coordinator has replaced it by the smaller of the bulk and tail ESS
		ess = "ess"
	} else if len(s.Verdict) == 0 { // a coordinator of an earlier version estimates it from batch means
		ess = "ess_mean"
	}
	names, rows := []string{"worst parameters"}, []string{fmt.Sprintf(" %9s %9s %9s %8s %6s", "mean", "sd", "mcse_mean", ess, "r_hat")}
	for _, p := range shown {
		names = append(names, p.Name)
		rows = append(rows, fmt.Sprintf(" %9s %9s %9s %8s %6s", formatNumber(p.Mean), formatNumber(p.SD), formatNumber(p.MCSE), formatAmount(p.ESS), formatRHat(p.RHat)))
	}
	if !math.IsNaN(s.NestedRHat) {
		rows[0] += " nested"
		for i, p := range shown {
			rows[i+1] += fmt.Sprintf(" %6s", formatRHat(p.NestedRHat))
		}
	}
	lines := withNames(names, rows, columns)
	if len(shown) < len(s.Parameters) && !r.isLocal() {
		lines = append(lines, fmt.Sprintf("… others: drey summary %s --all", s.Run))
	}
	return lines
}

// withNames prefixes rows of equal width with names, shortened to fit into columns.
func withNames(names, rows []string, columns int) []string {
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

// workerLoad is one worker's part in a run.
type workerLoad struct {
	name             string
	packs, chains    int
	step, acceptance float64 // means over its chains
	leapfrogs, lag   float64 // per second; blocks behind the leading pack
	draining, seen   bool
	silent           time.Duration
}

// workerLoads returns each worker's part, those with the most packs first.
func workerLoads(r *Run) []*workerLoad {
	byName := map[string]*workerLoad{}
	var all []*workerLoad
	at := func(name string) *workerLoad {
		if byName[name] == nil {
			byName[name] = &workerLoad{name: name}
			all = append(all, byName[name])
		}
		return byName[name]
	}
	for _, l := range r.Status.Leases {
		if l.Worker == "" && r.Status.State.Ended() {
			continue // the run no longer needs a worker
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
	slices.SortStableFunc(all, func(a, b *workerLoad) int {
		return cmp.Or(cmp.Compare(b.packs, a.packs), cmp.Compare(a.name, b.name))
	})
	return all
}

// silence returns the time since a worker's last heartbeat.
func silence(w transport.WorkerSummary) time.Duration {
	return time.Duration(min(w.SinceMillis, uint64(math.MaxInt64/time.Millisecond))) * time.Millisecond
}

// silentAfter is the silence from which the display flags a worker: several heartbeats.
const silentAfter = 5 * time.Second

func workerRows(r *Run, columns int) []string {
	all := workerLoads(r)
	if len(all) == 0 {
		return []string{"no workers: start some with drey worker"}
	}
	names, rows := []string{"worker"}, []string{fmt.Sprintf(" %5s %6s %9s %10s %11s %6s", "packs", "chains", "step size", "acceptance", "leapfrogs/s", "behind")}
	var states []string
	for _, n := range all[:min(len(all), maxWorkers)] {
		chains, step, acceptance := "-", "-", "-" // before all packs have draws
		if n.chains > 0 || n.packs == 0 {
			chains = strconv.Itoa(n.chains)
		}
		if n.chains > 0 {
			step, acceptance = formatNumber(n.step), formatNumber(n.acceptance)
		}
		names = append(names, n.name)
		rows = append(rows, fmt.Sprintf(" %5d %6s %9s %10s %11s %6.0f", n.packs, chains, step, acceptance, withSIPrefix(n.leapfrogs), n.lag))
		switch {
		case n.draining:
			states = append(states, "  draining")
		case n.seen && n.silent > silentAfter:
			states = append(states, "  silent for "+phrase.Duration(n.silent))
		default:
			states = append(states, "")
		}
	}
	longest := 0
	for _, state := range states {
		longest = max(longest, len(state))
	}
	lines := withNames(names, rows, columns-longest)
	for i, state := range states {
		lines[i+1] += state
	}
	if more := len(all) - maxWorkers; more > 0 {
		lines = append(lines, fmt.Sprintf("… and %d more", more))
	}
	return lines
}

// heldRows reports each worker's share of the data in memory, and its passes per second.
func heldRows(r *Run) string {
	if len(r.Rows) == 0 || r.Status.State.Ended() {
		return ""
	}
	var all []string
	title := "rows held: "
	for _, w := range r.Rows[:min(len(r.Rows), maxWorkers)] {
		if w.Of == 0 { // the workers share replicas, not data
			title, all = "replicas run on: ", append(all, fmt.Sprintf("%s, %s rounds/s", w.Worker, withSIPrefix(w.Rate)))
			continue
		}
		all = append(all, fmt.Sprintf("%s %.0f %%, %s passes/s", w.Worker, 100*float64(w.Held)/float64(w.Of), withSIPrefix(w.Rate)))
	}
	if more := len(r.Rows) - maxWorkers; more > 0 {
		all = append(all, fmt.Sprintf("and %d more", more))
	}
	return title + strings.Join(all, "; ")
}

// divergenceRows say where divergences cluster, and list the latest.
func divergenceRows(s *transport.RunStatus) []string {
	var lines, where []string
	for _, p := range s.Places[:min(len(s.Places), maxPlaces)] {
		where = append(where, summary.DescribeTail(p.Name, int(p.Count), int(p.Low), int(p.High)))
	}
	if len(where) > 0 {
		lines = append(lines, "divergences cluster where "+strings.Join(where, ", "))
	}
	for i, p := range slices.Backward(s.Points) {
		if len(s.Points)-i > maxDivergences {
			break
		}
		var at []string
		for k, x := range p.Position {
			if k == maxNames || k == len(s.Names) {
				at = append(at, "…")
				break
			}
			at = append(at, fmt.Sprintf("%s = %s", s.Names[k], formatNumber(x)))
		}
		lines = append(lines, fmt.Sprintf("diverged: chain %d, draw %d, from %s", p.Chain, p.Draw, strings.Join(at, ", ")))
	}
	return lines
}

// suspectRows name the chains that ended warmup at an outlying log density.
func suspectRows(s *transport.RunStatus) []string {
	if len(s.Suspects) == 0 {
		return nil
	}
	return []string{"outlying log density after warmup, possibly a separate mode: chains " + phrase.Some(s.Suspects, maxChains)}
}

// lateRows name the packs that missed a warmup deadline.
func lateRows(s *transport.RunStatus) []string {
	var lines []string
	for _, l := range s.Late {
		lines = append(lines, fmt.Sprintf("warmup window %d adapted from %s, excluding late packs: %s", l.Window, summary.Count(l.Included, "pack"), phrase.Some(l.Excluded, maxChains)))
	}
	return lines
}

// chainRows lists the chains in at most rows lines. If not all fit, it prefers the slowest, then those with the most
// divergences, then those with the lowest acceptance rate.
func chainRows(r *Run, rows int) []string {
	all := slices.Clone(r.Status.Chains)
	more := len(all) - min(maxChains, rows-1)
	if more > 0 { // one row is needed to say so
		more = len(all) - min(maxChains, rows-2)
	}
	if len(all) == 0 || more >= len(all) {
		return nil
	}
	behind := func(c transport.ChainStatus) int { // in tenths, so that the order is stable
		if r.isLocal() {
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
	if r.isLocal() {
		head, done = "chain  "+screen.Pad("done", barWidth), func(c transport.ChainStatus) string { return "  " + bar(r.Shares[c.Chain], barWidth) }
	}
	lines := []string{fmt.Sprintf("%s %11s %11s %7s %12s %12s", head, "step size", "acceptance", "bfmi", "leapfrogs", "divergences")}
	for _, c := range all {
		lines = append(lines, fmt.Sprintf("%5d%s %11s %11s %7s %12s %12d", c.Chain, done(c), formatNumber(c.StepSize), formatNumber(c.Acceptance), formatNumber(c.EBFMI), withSIPrefix(float64(c.Leapfrogs)), c.Divergences))
	}
	if more > 0 {
		lines = append(lines, fmt.Sprintf("… and %d more", more))
	}
	return lines
}
