package progress

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/drey-sampler/drey/internal/cluster/pace"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/internal/text/screen"
	"github.com/drey-sampler/drey/internal/verdict"
	"github.com/drey-sampler/drey/internal/view/summary"
	"github.com/drey-sampler/drey/pkg/transport"
)

// Run is a snapshot of a run. A local run has Shares and no workers, and its summary follows the display.
type Run struct {
	local.Progress
	Workers []transport.WorkerSummary
	Rows    []transport.HeldRows // the data that each worker holds in a data-parallel run

	// Checking is how long the caller has waited for the verdict of a run that has ended. It is 0 for the last snapshot.
	Checking time.Duration
}

// isLocal reports whether the run is on this machine.
func (r *Run) isLocal() bool { return r.Shares != nil }

// Share returns the fraction done: of the transitions for a local run, and of the draws on a cluster.
func (r *Run) Share() float64 {
	if r.isLocal() {
		return r.Progress.Share()
	}
	return pace.Drawn(r.Status.Committed, r.Status.Expected, r.Status.Target)
}

// Render returns the display within the given size: progress, the verdict, the worst parameters, workers, recent divergences and
// chains. It drops what doesn't fit from the end. A local run gets one line in its first second and once it has ended.
func Render(r Run, columns, rows int) []string {
	s := r.Status
	lines := fold(headline(&r), columns-1)
	say := func(sentences ...string) {
		for _, text := range sentences {
			if text != "" {
				lines = append(lines, screen.Wrap(text, columns-1)...)
			}
		}
	}
	if !r.brief() && r.Fit == nil {
		say(verdictRows(s)...)
		if text := totals(&r); text != "" {
			lines = append(lines, fold(text, columns-1)...)
		}
		say(s.Error, s.Notice)
		lines = append(lines, parameterRows(&r, columns-1)...)
		if !r.isLocal() {
			lines = append(lines, workerRows(&r, columns-1)...)
		}
		say(heldRows(&r))
		say(divergenceRows(s)...)
		say(suspectRows(s)...)
		say(lateRows(s)...)
		if phaseOf(s) == "" { // otherwise the chains have no progress of their own
			lines = append(lines, chainRows(&r, rows-len(lines))...)
		}
	}
	lines = lines[:max(0, min(len(lines), rows))]
	for i := range lines {
		lines[i] = screen.Cut(lines[i], columns-1) // a full line would wrap
	}
	return lines
}

// brief reports whether one line is enough: the run has just started, or its summary follows.
func (r *Run) brief() bool { return r.isLocal() && (r.Status.Seconds < 1 || r.Status.State.Ended()) }

// fold wraps a line that is too long, after a comma or at a double space.
func fold(line string, columns int) []string {
	if columns < 1 || screen.Width(line) <= columns {
		return []string{line}
	}
	at := 0
	for i := range line {
		if screen.Width(line[:i]) <= columns && (strings.HasPrefix(line[i:], "  ") || strings.HasSuffix(line[:i], ", ")) {
			at = i
		}
	}
	if at == 0 {
		return []string{line}
	}
	return append([]string{strings.TrimRight(line[:at], " ")}, fold("  "+strings.TrimLeft(line[at:], " "), columns)...)
}

// Line describes a run's progress in one line.
func Line(r Run) string {
	if r.brief() || r.Fit != nil {
		return headline(&r)
	}
	return strings.TrimSpace(headline(&r) + "  " + VerdictText(verdict.OfStatus(r.Status)) + "  " + totals(&r))
}

// headline formats the state and the progress.
func headline(r *Run) string {
	s := r.Status
	var out string
	if r.Fit != nil {
		return fitLine(r)
	}
	phase, elapsed := phaseOf(s), phrase.Duration(seconds(s.Seconds))
	chains := summary.Count(len(r.Shares), "chain")
	switch {
	case r.isLocal() && phase != "": // the start message has already named a local run
		out = fmt.Sprintf("%s: %s, %s", phase, chains, elapsed)
	case r.isLocal():
		divergences := summary.Count(int64(s.Divergences), "divergence")
		out = fmt.Sprintf("%s: %.0f %% of %s, %s, %s", s.State, math.Floor(100*r.Share()), chains, divergences, elapsed)
	case phase != "":
		out = fmt.Sprintf("%s: %s, %s", title(s), phase, elapsed)
	default:
		state, part := s.State.String(), r.Share()
		if s.State == transport.Warming && s.Windows > 0 {
			state, part = fmt.Sprintf("%s, block %d of %d", state, s.Window+1, s.Windows), float64(s.Window)/float64(s.Windows)
		}
		draws, mark := goal(s)
		out = fmt.Sprintf("%s: %s  %s %d/%s%d draws, %s", title(s), state, bar(part, barWidth), s.Committed, mark, draws, elapsed)
	}
	if s.SecondsLeft > 0 && !s.State.Ended() { // a stop rule is checked only periodically, and may already hold
		out += fmt.Sprintf(", %s left", phrase.Duration(seconds(s.SecondsLeft)))
	}
	return out
}

// title names a cluster's run.
func title(s *transport.RunStatus) string {
	if s.Name != "" && !strings.HasPrefix(string(s.Run), s.Name+"-") {
		return fmt.Sprintf("%s (%s)", s.Name, s.Run)
	}
	return string(s.Run)
}

// phaseOf returns a status's Phase. Earlier coordinators send only the round of a lockstep warmup.
func phaseOf(s *transport.RunStatus) string {
	inRounds := s.State == transport.Warming && s.Windows == 0 && s.Window > 0
	if s.Phase == "" && inRounds {
		return pace.LockstepPhase(s.Window, 0)
	}
	return s.Phase
}

// goal returns the draws with which a run will end, and "~" if that is an estimate.
func goal(s *transport.RunStatus) (draws uint64, mark string) {
	if s.Expected > 0 && s.Expected < s.Target {
		return max(s.Expected, s.Committed), "~"
	}
	return s.Target, ""
}

// fitLine formats the progress of a variational fit, whose time to convergence is unknown.
func fitLine(r *Run) string {
	s, phase := r.Status, r.Status.State.String()
	switch s.State {
	case transport.Warming:
		phase = "fitting"
	case transport.Sampling:
		phase = fmt.Sprintf("drawing %d of %d", s.Committed, s.Target)
	}
	if r.Fit.Steps == 0 || math.IsNaN(r.Fit.Loss) {
		return fmt.Sprintf("%s: %s", phase, phrase.Duration(seconds(s.Seconds)))
	}
	return fmt.Sprintf("%s: %s, loss %s, %s", phase, summary.Count(r.Fit.Steps, "step"), summary.Loss(r.Fit.Loss), phrase.Duration(seconds(s.Seconds)))
}

func seconds(x float64) time.Duration {
	if math.IsNaN(x) || x < 0 {
		return 0
	}
	return time.Duration(math.Min(x, math.MaxInt64/2e9) * float64(time.Second))
}

// totals formats the run's known diagnostics and rates in one line.
func totals(r *Run) string {
	s := r.Status
	if phaseOf(s) != "" && s.Committed == 0 { // its work is counted when it ends
		return ""
	}
	var parts []string
	say := func(name string, x float64, write func(float64) string) {
		if !math.IsNaN(x) {
			parts = append(parts, name+" "+write(x))
		}
	}
	rhat, ess := Worst(s)
	say("R-hat", rhat, formatRHat)
	say("nested R-hat", s.NestedRHat, formatRHat)
	say("ESS", ess, withSIPrefix)
	say("ESS/s", s.ESSRate, withSIPrefix)
	if r.isLocal() && s.Committed > 0 {
		draws, mark := goal(s)
		parts = append(parts, fmt.Sprintf("draws %s/%s%s", withSIPrefix(float64(s.Committed)), mark, withSIPrefix(float64(draws))))
	}
	if s.Sampling > 0 {
		say("draws/s", float64(s.Committed)/s.Sampling, withSIPrefix)
	}
	if !r.isLocal() {
		parts = append(parts, fmt.Sprintf("divergences %d", s.Divergences), leapfrogs(r))
	}
	return strings.Join(parts, "  ")
}

// leapfrogs formats the leapfrog rate of the run's workers, or the total once the run has ended.
func leapfrogs(r *Run) string {
	if r.Status.State.Ended() {
		return "leapfrogs " + withSIPrefix(float64(r.Status.Leapfrogs))
	}
	var rate float64
	at := 0
	for _, w := range r.Workers {
		has := func(l transport.LeaseStatus) bool { return l.Worker == string(w.Worker) }
		if silence(w) <= silentAfter && slices.ContainsFunc(r.Status.Leases, has) { // otherwise its rate is stale
			rate += w.LeapfrogRate
			at++
		}
	}
	return fmt.Sprintf("leapfrogs/s %s on %s", withSIPrefix(rate), summary.Count(at, "worker"))
}

// formatAmount formats an approximate count, or a dash for NaN.
func formatAmount(x float64) string {
	if math.IsNaN(x) {
		return "-"
	}
	return withSIPrefix(x)
}

// formatRHat formats an R-hat with three decimals, or a dash for NaN.
func formatRHat(x float64) string {
	if math.IsNaN(x) {
		return "-"
	}
	return fmt.Sprintf("%.3f", x)
}

// formatNumber formats x with four digits, or a dash for NaN.
func formatNumber(x float64) string {
	if math.IsNaN(x) {
		return "-"
	}
	return fmt.Sprintf("%.4g", x)
}

const barWidth = 10

// Transfer draws the progress of a download.
func Transfer(bytes, of uint64) string {
	return fmt.Sprintf("%s  %s of %s", bar(float64(bytes)/float64(of), barWidth), phrase.Bytes(bytes), phrase.Bytes(of))
}

// bar draws a share in eighths of a cell.
func bar(share float64, width int) string {
	eighths := int(math.Round(math.Min(math.Max(share, 0), 1) * float64(8*width)))
	s := strings.Repeat("█", eighths/8)
	if r := eighths % 8; r > 0 {
		s += string([]rune(" ▏▎▍▌▋▊▉")[r])
	}
	return s + strings.Repeat(" ", width-utf8.RuneCountInString(s))
}

// withSIPrefix formats a positive number in at most five characters and a prefix, k or M.
func withSIPrefix(x float64) string {
	switch {
	case x >= 1e6:
		return fmt.Sprintf("%.3gM", x/1e6)
	case x >= 1e4:
		return fmt.Sprintf("%.3gk", x/1e3)
	}
	return fmt.Sprintf("%.0f", x)
}
