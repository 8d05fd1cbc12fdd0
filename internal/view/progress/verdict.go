package progress

// This file words a run's verdict for all displays. It judges nothing itself.

import (
	"cmp"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/verdict"
	"github.com/drey-sampler/drey/pkg/transport"
)

// IsBeingChecked reports whether a cluster is still checking a run that has ended.
func IsBeingChecked(v verdict.Verdict) bool {
	return v.Pending == verdict.BeingChecked || v.Pending == verdict.BeingReviewed
}

// LastingReasons returns the reasons that more draws would not remove.
func LastingReasons(v verdict.Verdict) []verdict.Reason {
	return slices.DeleteFunc(slices.Clone(v.Reasons), func(r verdict.Reason) bool { return r.Kind.Transient() })
}

// IsEarly reports whether a run may only need more draws.
func IsEarly(v verdict.Verdict) bool {
	return v.State() == verdict.NotConverged && !v.Final && len(LastingReasons(v)) == 0
}

// VerdictState words a verdict without its reasons. It qualifies one that more draws may change.
func VerdictState(v verdict.Verdict) string {
	state := v.State()
	switch {
	case state == verdict.NotChecked && IsBeingChecked(v):
		return "being checked"
	case state == verdict.NotChecked && v.Pending == verdict.Unreviewed:
		return "tails not checked"
	case state == verdict.NotChecked && v.Pending == verdict.Unweighed:
		return "modes not checked"
	case state == verdict.Converged && v.Approximate:
		return verdict.LabelApproximate
	case state == verdict.Converged && !v.Final:
		return string(state) + " so far"
	case IsEarly(v):
		return string(state) + " yet"
	}
	return string(state)
}

// VerdictText is VerdictState with the titles of the reasons, as in "not converged: missed mode, low ESS".
func VerdictText(v verdict.Verdict) string {
	if len(v.Reasons) == 0 {
		return VerdictState(v)
	}
	var titles []string
	for _, r := range v.Reasons {
		titles = append(titles, r.Kind.Title())
	}
	separator := ": "
	if v.State() != verdict.NotConverged {
		separator = ", but "
	}
	return VerdictState(v) + separator + strings.Join(titles, ", ")
}

// Explain returns a reason as a line.
func Explain(r verdict.Reason) string {
	return r.Kind.Title() + ": " + cmp.Or(r.Text, "drey summary has the details")
}

// shownReasons returns the reasons that deserve a line. While a run samples, its figures stand for the others.
func shownReasons(s *transport.RunStatus) []verdict.Reason {
	v := verdict.OfStatus(s)
	if s.State.Ended() {
		return v.Reasons
	}
	return LastingReasons(v)
}

// verdictRows returns a line for the verdict, and one for each of its shownReasons.
func verdictRows(s *transport.RunStatus) []string {
	v := verdict.OfStatus(s)
	lines := []string{VerdictText(v)}
	if v.State() == verdict.NotChecked && v.Pending != "" {
		lines[0] = string(verdict.NotChecked) + ": " + v.Pending
	}
	for _, r := range shownReasons(s) {
		lines = append(lines, Explain(r))
	}
	return lines
}

// Worst returns the largest R-hat and the smallest ESS of a status's verdict. Coordinators of earlier versions send no
// verdict, but their own estimates.
func Worst(s *transport.RunStatus) (rhat, ess float64) {
	if len(s.Verdict) == 0 {
		return s.Worst()
	}
	return verdict.OfStatus(s).Worst()
}

// VerdictJSON is a verdict as commands and the dashboard print it.
type VerdictJSON struct {
	State   verdict.State `json:"state"`
	Text    string        `json:"text"`
	Reasons []reasonJSON  `json:"reasons"`
	Pending string        `json:"pending,omitempty"`
	Final   bool          `json:"final"`
	Draws   int           `json:"draws"` // per chain, on which it is based
	RHat    store.Float   `json:"r_hat"`
	ESSBulk store.Float   `json:"ess_bulk"`
}

type reasonJSON struct {
	Kind verdict.Kind `json:"kind"`
	Text string       `json:"text,omitempty"`
}

// NewVerdictJSON converts a verdict.
func NewVerdictJSON(v verdict.Verdict) VerdictJSON {
	rhat, ess := v.Worst()
	out := VerdictJSON{
		State: v.State(), Text: VerdictText(v), Reasons: []reasonJSON{}, Pending: v.Pending, Final: v.Final, Draws: v.Draws,
		RHat: store.Float(rhat), ESSBulk: store.Float(ess),
	}
	for _, r := range v.Reasons {
		out.Reasons = append(out.Reasons, reasonJSON{r.Kind, r.Text})
	}
	return out
}
