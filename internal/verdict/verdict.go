package verdict

import (
	"math"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/store"
)

// State is the conclusion of a Verdict.
type State string

// The states.
const (
	NotChecked   State = "not checked yet"
	Converged    State = "converged"
	NotConverged State = "not converged"
)

// Verdict says whether a run's draws represent its posterior. The zero value is NotChecked.
type Verdict struct {
	// Reasons are the problems that were found, the most serious first, at most one of each kind.
	Reasons []Reason `json:"reasons,omitempty"`
	// Pending says what has yet to be checked, as a clause; "" if nothing has.
	Pending string `json:"pending,omitempty"`
	// Final says that the run has ended, and that all its parameters were checked on all its draws. The checks of tails,
	// solvers and priors may still be Pending.
	Final bool `json:"final,omitempty"`
	// Approximate says that the draws are those of a variational fit, of which only the optimiser is judged.
	Approximate bool `json:"approximate,omitempty"`
	// Chains and Draws, per chain, are what Figures are based on. While packs lag, these may be only some of the chains.
	Chains int `json:"chains,omitempty"`
	Draws  int `json:"draws,omitempty"`
	// Figures is nil without draws, and for a fit.
	Figures *Figures `json:"figures,omitempty"`
}

// The values of Verdict.Pending that a client may wait for, after a run has ended.
const (
	BeingChecked  = "the draws are being checked"
	BeingReviewed = "the tails and the priors are being checked"
)

// The values of Verdict.Pending for a run that lacks a check which its summary would make. Nobody waits for these.
const (
	Unreviewed = "drey summary checks the tails and the priors"
	Unweighed  = "drey summary checks the weights of the modes"
)

// Figures are the worst diagnostics among the parameters that were checked. NaN stands for unknown.
type Figures struct {
	RHat    store.Float `json:"r_hat"` // math.MaxFloat64 stands for infinity, which JSON lacks
	ESSBulk store.Float `json:"ess_bulk"`
	ESSTail store.Float `json:"ess_tail"`
}

// Reason is a problem of a run.
type Reason struct {
	Kind Kind   `json:"kind"`
	Text string `json:"text,omitempty"` // a clause, with the user's names in it; lists of runs leave it out
}

// Kind classifies a Reason. The values are stored, and serve as labels of metrics.
type Kind string

// The kinds.
const (
	Optimiser     Kind = "optimiser"
	StuckChains   Kind = "stuck_chains"
	Modes         Kind = "modes"
	RHat          Kind = "r_hat"
	Divergences   Kind = "divergences"
	LowESS        Kind = "low_ess"
	ModeWeights   Kind = "mode_weights"
	Tails         Kind = "tails"
	Solver        Kind = "solver"
	PriorConflict Kind = "prior_conflict"

	unnamed Kind = "unnamed" // a coordinator of an earlier version has not said why
)

// The values of Label. Scripts read them.
const (
	LabelConverged    = string(Converged)
	LabelNotConverged = string(NotConverged)
	LabelDivergences  = "divergences"
	LabelLowESS       = "low ESS"
	LabelApproximate  = "approximate" // a variational fit whose optimiser has converged
)

// traits describe a Kind.
type traits struct {
	kind      Kind
	title     string
	label     string // "" if Label ignores it
	transient bool   // more draws may remove it
	harmless  bool   // the draws are those of the posterior all the same
}

// kinds lists the most serious first.
var kinds = []traits{
	{kind: Optimiser, title: "optimiser", label: LabelNotConverged},
	{kind: StuckChains, title: "stuck chains", label: LabelNotConverged},
	{kind: Modes, title: "missed mode", label: LabelNotConverged},
	{kind: RHat, title: "high R-hat", label: LabelNotConverged, transient: true},
	{kind: unnamed, title: "see the summary", label: LabelNotConverged},
	{kind: Divergences, title: "divergences", label: LabelDivergences},
	{kind: LowESS, title: "low ESS", label: LabelLowESS, transient: true},
	{kind: ModeWeights, title: "misweighted mode"},
	{kind: Tails, title: "unexplored tails"},
	{kind: Solver, title: "solver error"},
	{kind: PriorConflict, title: "prior-data conflict", harmless: true},
}

// Kinds returns all kinds, the most serious first.
func Kinds() (all []Kind) {
	for _, t := range kinds {
		if t.kind != unnamed {
			all = append(all, t.kind)
		}
	}
	return all
}

// rank returns the kind's place in kinds. One that only a later version knows comes last.
func (k Kind) rank() int {
	if i := slices.IndexFunc(kinds, func(t traits) bool { return t.kind == k }); i >= 0 {
		return i
	}
	return len(kinds)
}

func (k Kind) traits() traits {
	if i := k.rank(); i < len(kinds) {
		return kinds[i]
	}
	return traits{kind: k, title: string(k)}
}

// Title names the kind in one or two words.
func (k Kind) Title() string { return k.traits().title }

// Transient reports whether a sound run has such a problem too, until it has enough draws.
func (k Kind) Transient() bool { return k.traits().transient }

// State returns the conclusion. A conflict between prior and data is the only reason that a converged run can have.
func (v Verdict) State() State {
	switch {
	case slices.ContainsFunc(v.Reasons, func(r Reason) bool { return !r.Kind.traits().harmless }):
		return NotConverged
	case v.Draws == 0 || v.Pending != "":
		return NotChecked
	}
	return Converged
}

// Has reports whether there is a reason of a kind.
func (v Verdict) Has(kind Kind) bool {
	return slices.ContainsFunc(v.Reasons, func(r Reason) bool { return r.Kind == kind })
}

// maxText bounds the bytes of a reason, which has the user's names in it, since a status must fit in a message.
const maxText = 1000

// Add adds reasons in their order of seriousness. It skips those without a text, and those of a kind that v has.
func (v *Verdict) Add(reasons ...Reason) {
	v.Reasons = slices.Clone(v.Reasons) // copies of v share them
	for _, r := range reasons {
		if r.Text != "" && !v.Has(r.Kind) {
			r.Text = strings.ToValidUTF8(r.Text[:min(len(r.Text), maxText)], "")
			v.Reasons = append(v.Reasons, r)
		}
	}
	slices.SortStableFunc(v.Reasons, func(a, b Reason) int { return a.Kind.rank() - b.Kind.rank() })
}

// Remove removes the reasons of some kinds.
func (v *Verdict) Remove(some func(Kind) bool) {
	v.Reasons = slices.DeleteFunc(slices.Clone(v.Reasons), func(r Reason) bool { return some(r.Kind) })
}

// Label returns the word that JSON has under "convergence". Unlike State, it covers only the diagnostics of the draws and
// the search for modes, and not the checks that follow sampling. It is "" unless v is Final.
func (v Verdict) Label() string {
	if !v.Final || v.Draws == 0 {
		return ""
	}
	for _, r := range v.Reasons {
		if label := r.Kind.traits().label; label != "" {
			return label
		}
	}
	if v.Approximate {
		return LabelApproximate
	}
	return LabelConverged
}

// Worst returns the largest R-hat and the smallest bulk ESS, or NaN.
func (v Verdict) Worst() (rhat, ess float64) {
	if v.Figures == nil {
		return math.NaN(), math.NaN()
	}
	if rhat = float64(v.Figures.RHat); rhat == math.MaxFloat64 {
		rhat = math.Inf(1)
	}
	return rhat, float64(v.Figures.ESSBulk)
}

// String returns the state and the titles of the reasons: "not converged: missed mode, low ESS".
func (v Verdict) String() string {
	state, separator := string(v.State()), ": "
	if v.State() != NotConverged {
		separator = ", but "
	}
	if v.State() == Converged && v.Approximate {
		state = LabelApproximate
	}
	if len(v.Reasons) == 0 {
		return state
	}
	var titles []string
	for _, r := range v.Reasons {
		titles = append(titles, r.Kind.Title())
	}
	return state + separator + strings.Join(titles, ", ")
}
