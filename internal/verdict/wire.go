package verdict

// This file carries verdicts in statuses and lists of runs. They travel as JSON, so that a new field needs no new message.

import (
	"encoding/json"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/diag"
	"github.com/drey-sampler/drey/pkg/transport"
)

// Encode returns the value of transport.RunStatus.Verdict.
func (v Verdict) Encode() []byte {
	text, _ := json.Marshal(v) // it has no value that JSON lacks
	return text
}

// decode returns the zero Verdict for what Encode has not written.
func decode(text []byte) (v Verdict) {
	if json.Unmarshal(text, &v) != nil {
		return Verdict{}
	}
	return v
}

// OfStatus returns the verdict in a status. A coordinator of an earlier version sends none, which is NotChecked.
func OfStatus(s *transport.RunStatus) Verdict { return decode(s.Verdict) }

// listBytes is the room for transport.RunList.Verdicts.
const listBytes = 128 << 10

// omitted stands for a verdict that has no room in a list, and whose label does not tell all.
const omitted = "{}"

// SetList sets a list's Convergence and Verdicts, given the verdict of each run. The latest runs get the room first.
func SetList(list *transport.RunList, all []Verdict) {
	list.Convergence, list.Verdicts = make([]transport.RunConvergence, len(all)), make([][]byte, len(all))
	room := listBytes - len(omitted)*len(all)
	for i, v := range slices.Backward(all) {
		var text []byte
		list.Convergence[i], text = v.listed()
		if v.State() == Converged && v.Final && len(v.Reasons) == 0 { // its label says as much
			continue
		}
		if string(text) == omitted { // the zero Verdict, which an empty entry means too
			continue
		}
		if room -= len(text); room < 0 {
			text = []byte(omitted)
		}
		list.Verdicts[i] = text
	}
}

// listed returns v's entries in transport.RunList.Convergence and Verdicts.
func (v Verdict) listed() (transport.RunConvergence, []byte) {
	c := transport.RunConvergence{Verdict: v.Label()}
	c.RHat, c.ESS = v.Worst()
	reasons := v.Reasons
	v.Figures, v.Reasons = nil, nil
	for _, r := range reasons {
		v.Reasons = append(v.Reasons, Reason{Kind: r.Kind})
	}
	return c, v.Encode()
}

// labelKinds has the most common reason behind each label.
var labelKinds = map[string]Kind{LabelNotConverged: RHat, LabelDivergences: Divergences, LabelLowESS: LowESS}

// OfList returns the verdict of the i-th run of a list, without the texts of its reasons and without the tail ESS.
func OfList(list *transport.RunList, i int) (v Verdict) {
	if i >= len(list.Convergence) {
		return v
	}
	c := list.Convergence[i]
	if c.Verdict != "" {
		v = ofLabel(c, list.Runs[i])
	}
	switch {
	case i >= len(list.Verdicts): // the labels of earlier versions ignore the checks
		if v.Final && !v.Approximate {
			v.Pending = Unreviewed
		}
	case len(list.Verdicts[i]) == 0:
	case string(list.Verdicts[i]) == omitted:
		v.Pending = "the list has no room for the verdict, which drey watch shows"
	default:
		v = decode(list.Verdicts[i])
	}
	if !math.IsNaN(c.RHat) || !math.IsNaN(c.ESS) {
		v.Figures = &Figures{RHat: store.Float(min(c.RHat, math.MaxFloat64)), ESSBulk: store.Float(c.ESS), ESSTail: store.Float(math.NaN())}
	}
	return v
}

// ofLabel returns the verdict of a run of which a list has only the label.
func ofLabel(c transport.RunConvergence, run transport.RunSummary) Verdict {
	v := Verdict{Final: true, Approximate: c.Verdict == LabelApproximate, Chains: int(run.Chains)}
	v.Draws = max(1, int(run.Committed)/max(1, v.Chains))
	if kind, failed := labelKinds[c.Verdict]; failed {
		if kind == RHat && !(c.RHat > diag.MaxRHat) {
			kind = unnamed
		}
		v.Reasons = []Reason{{Kind: kind}}
	}
	return v
}
