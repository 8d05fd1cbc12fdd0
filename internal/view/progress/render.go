package progress

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/drey-sampler/drey/internal/local"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/internal/text/screen"
	"github.com/drey-sampler/drey/internal/view/summary"
	"github.com/drey-sampler/drey/pkg/transport"
)

// Run is what is known of a run. One of this machine has Shares, and no workers to speak of; a summary follows its end.
type Run struct {
	local.Progress
	Workers []transport.WorkerSummary
	Rows    []transport.HeldRows // what workers have of the rows whose passes they share
}

// here reports whether it is a run of this machine.
func (r *Run) here() bool { return r.Shares != nil }

// Share returns the part of a run that is done: of one of this machine that of its transitions, of another that of its draws.
func (r *Run) Share() float64 {
	if r.here() {
		return r.Progress.Share()
	}
	return float64(r.Status.Committed) / float64(max(1, r.Status.Target))
}

// Worst returns the largest R-hat and the smallest effective sample size of a parameter's mean, NaN while they are not known.
func (r *Run) Worst() (rhat, ess float64) {
	rhat, ess = math.NaN(), math.NaN()
	for _, p := range r.Status.Parameters {
		if !(p.RHat <= rhat) && !math.IsNaN(p.RHat) {
			rhat = p.RHat
		}
		if !(p.ESS >= ess) && !math.IsNaN(p.ESS) {
			ess = p.ESS
		}
	}
	return rhat, ess
}

// Render returns the lines of the view of a run, at most as many and as wide as given: how far it is, the worst parameters, what each worker
// does, the latest divergences, and chains. What does not fit is left out from the end. A run of this machine has one line in its first second
// and once it has ended.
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
		if text := totals(&r); text != "" {
			lines = append(lines, fold(text, columns-1)...)
		}
		say(s.Error, s.Notice)
		lines = append(lines, parameterRows(&r, columns-1)...)
		if !r.here() {
			lines = append(lines, workerRows(&r, columns-1)...)
		}
		say(heldRows(&r))
		say(divergenceRows(s)...)
		say(suspectRows(s)...)
		say(lateRows(s)...)
		lines = append(lines, chainRows(&r, rows-len(lines))...)
	}
	lines = lines[:max(0, min(len(lines), rows))]
	for i := range lines {
		lines[i] = screen.Cut(lines[i], columns-1) // a full line would wrap
	}
	return lines
}

// brief reports whether a line is enough: a run of a second needs no commentary, nor does one whose summary follows.
func (r *Run) brief() bool { return r.here() && (r.Status.Seconds < 1 || r.Status.State.Ended()) }

// fold breaks a line that is longer than so many columns after a comma, or where there is a gap.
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

// Line says how far a run is, in one line.
func Line(r Run) string {
	if text := totals(&r); text != "" && !r.brief() && r.Fit == nil {
		return headline(&r) + "  " + text
	}
	return headline(&r)
}

// headline is how far a run is.
func headline(r *Run) string {
	s := r.Status
	var out string
	if r.Fit != nil {
		return fitLine(r)
	}
	if r.here() { // what begins it has named it
		out = fmt.Sprintf("%s: %.0f %% of %s, %s, %s", s.State, math.Floor(100*r.Share()), summary.Count(len(r.Shares), "chain"), summary.Count(int64(s.Divergences), "divergence"), short(seconds(s.Seconds)))
	} else {
		name := string(s.Run)
		if s.Name != "" && !strings.HasPrefix(name, s.Name+"-") {
			name = fmt.Sprintf("%s (%s)", s.Name, s.Run)
		}
		phase, part := s.State.String(), r.Share()
		if s.State == transport.Warming && s.Windows > 0 {
			phase, part = fmt.Sprintf("%s, block %d of %d", phase, s.Window+1, s.Windows), float64(s.Window)/float64(s.Windows)
		}
		out = fmt.Sprintf("%s: %s  %s %d/%d draws, %s", name, phase, bar(part, barWidth), s.Committed, s.Target, short(seconds(s.Seconds)))
	}
	if s.SecondsLeft > 0 && !s.State.Ended() { // a stop rule is judged from time to time, and may have held by then
		out += fmt.Sprintf(", %s left", short(seconds(s.SecondsLeft)))
	}
	return out
}

// fitLine is how far a fit is. When it will have settled nobody knows.
func fitLine(r *Run) string {
	s, phase := r.Status, r.Status.State.String()
	switch s.State {
	case transport.Warming:
		phase = "fitting"
	case transport.Sampling:
		phase = fmt.Sprintf("drawing %d of %d", s.Committed, s.Target)
	}
	if r.Fit.Steps == 0 || math.IsNaN(r.Fit.Loss) {
		return fmt.Sprintf("%s: %s", phase, short(seconds(s.Seconds)))
	}
	return fmt.Sprintf("%s: %s, loss %s, %s", phase, summary.Count(r.Fit.Steps, "step"), summary.Loss(r.Fit.Loss), short(seconds(s.Seconds)))
}

func seconds(x float64) time.Duration {
	if math.IsNaN(x) || x < 0 {
		return 0
	}
	return time.Duration(math.Min(x, math.MaxInt64/2e9) * float64(time.Second))
}

// totals is what the run has come to, in one line, as far as it is known.
func totals(r *Run) string {
	s := r.Status
	var parts []string
	say := func(name string, x float64, write func(float64) string) {
		if !math.IsNaN(x) {
			parts = append(parts, name+" "+write(x))
		}
	}
	rhat, ess := r.Worst()
	say("R-hat", rhat, ratio)
	say("nested R-hat", s.NestedRHat, ratio)
	say("ESS", ess, metric)
	say("ESS/s", s.ESSRate, metric)
	if r.here() && s.Committed > 0 {
		parts = append(parts, fmt.Sprintf("draws %s/%s", metric(float64(s.Committed)), metric(float64(s.Target))))
	}
	if s.Sampling > 0 {
		say("draws/s", float64(s.Committed)/s.Sampling, metric)
	}
	if !r.here() {
		parts = append(parts, fmt.Sprintf("divergences %d", s.Divergences), steps(r))
	}
	return strings.Join(parts, "  ")
}

// steps says how fast the workers are that have packs of the run, and of one that has ended how many steps it took.
func steps(r *Run) string {
	if r.Status.State.Ended() {
		return "leapfrogs " + metric(float64(r.Status.Leapfrogs))
	}
	var rate float64
	at := 0
	for _, w := range r.Workers {
		has := func(l transport.LeaseStatus) bool { return l.Worker == string(w.Worker) }
		if silence(w) <= silentAfter && slices.ContainsFunc(r.Status.Leases, has) { // else what it said last is of a while ago
			rate += w.LeapfrogRate
			at++
		}
	}
	return fmt.Sprintf("leapfrogs/s %s on %s", metric(rate), summary.Count(at, "worker"))
}

// amount writes a number that is large, or need not be exact; one that is not known is a dash.
func amount(x float64) string {
	if math.IsNaN(x) {
		return "-"
	}
	return metric(x)
}

// ratio writes an R-hat, of which three decimals matter; one that is not known is a dash.
func ratio(x float64) string {
	if math.IsNaN(x) {
		return "-"
	}
	return fmt.Sprintf("%.3f", x)
}

// number writes a number in four digits, one that is not known as a dash.
func number(x float64) string {
	if math.IsNaN(x) {
		return "-"
	}
	return fmt.Sprintf("%.4g", x)
}

const barWidth = 10

// Come draws how many bytes have come, of so many.
func Come(bytes, of uint64) string {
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

// metric writes a positive number in at most five characters and a unit.
func metric(x float64) string {
	switch {
	case x >= 1e6:
		return fmt.Sprintf("%.3gM", x/1e6)
	case x >= 1e4:
		return fmt.Sprintf("%.3gk", x/1e3)
	}
	return fmt.Sprintf("%.0f", x)
}

// short writes a duration with two units at most.
func short(d time.Duration) string {
	switch {
	case d < 9995*time.Millisecond: // else it would be 10.00 s
		return fmt.Sprintf("%.2f s", d.Seconds())
	case d < time.Minute:
		return fmt.Sprintf("%.1f s", d.Seconds())
	case d < time.Hour:
		return fmt.Sprintf("%d min %d s", int(d.Minutes()), int(d.Seconds())%60)
	}
	return fmt.Sprintf("%d h %d min", int(d.Hours()), int(d.Minutes())%60)
}
