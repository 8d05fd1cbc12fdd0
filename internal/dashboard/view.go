package dashboard

import (
	"cmp"
	"math"
	"slices"

	"github.com/drey-sampler/drey/pkg/transport"
)

// runView is how a run is, as the page gets it. What is not known is null.
type runView struct {
	ID          transport.RunID `json:"id"`
	Name        string          `json:"name"`
	State       string          `json:"state"`
	Ended       bool            `json:"ended"`
	Error       string          `json:"error"`
	Notice      string          `json:"notice"`
	Advice      []string        `json:"advice"`
	Of          int             `json:"of"` // chains
	Window      uint32          `json:"window"`
	Windows     uint32          `json:"windows"`
	Part        Number          `json:"part"`
	Orders      []string        `json:"orders"`
	Committed   uint64          `json:"committed"`
	Target      uint64          `json:"target"`
	Seconds     Number          `json:"seconds"`
	Sampling    Number          `json:"sampling"`
	Left        Number          `json:"left"`
	RHat        Number          `json:"rhat"`
	Nested      Number          `json:"nested"`
	ESS         Number          `json:"ess"`
	ESSRate     Number          `json:"ess_rate"`
	Leapfrogs   uint64          `json:"leapfrogs"`
	Divergences uint64          `json:"divergences"`
	Rule        rule            `json:"rule"`
	Parameters  []parameter     `json:"parameters"`
	Chains      chains          `json:"chains"`
	Nodes       []node          `json:"nodes"`
	Odd         []Odd           `json:"odd"`
	Places      []place         `json:"places"`
	Events      []Event         `json:"events"`
	History     *curves         `json:"history"`
	Age         float64         `json:"age"` // seconds since this was so
}

// rule is what ends the run before its last draw; 0: nothing does.
type rule struct {
	RHat float64 `json:"rhat"`
	ESS  float64 `json:"ess"`
}

type parameter struct {
	Name   string `json:"name"`
	Mean   Number `json:"mean"`
	SD     Number `json:"sd"`
	MCSE   Number `json:"mcse"`
	ESS    Number `json:"ess"`
	RHat   Number `json:"rhat"`
	Nested Number `json:"nested"`
}

// chains are those of a run by column, which is a third as long as an object for each.
type chains struct {
	Chain       []uint32 `json:"chain"`
	Worker      []int    `json:"worker"` // its place in Workers
	Workers     []string `json:"workers"`
	StepSize    []Number `json:"step"`
	Acceptance  []Number `json:"acceptance"`
	EBFMI       []Number `json:"ebfmi"`
	Leapfrogs   []uint64 `json:"leapfrogs"`
	Divergences []uint32 `json:"divergences"`
}

// node is what a worker does of a run.
type node struct {
	Worker     string `json:"worker"` // "" for what nobody has
	Packs      int    `json:"packs"`
	Chains     int    `json:"chains"`
	StepSize   Number `json:"step"` // mean over its chains, as the next
	Acceptance Number `json:"acceptance"`
	Behind     uint64 `json:"behind"` // blocks that its last pack lacks to the foremost
}

// place says where divergent trajectories begin.
type place struct {
	Name  string `json:"name"`
	Count uint32 `json:"count"`
	Low   uint32 `json:"low"`
	High  uint32 `json:"high"`
}

// curvesShown is how many parameters have a line of their own over time.
const curvesShown = 5

func viewOf(s *Standing) *runView {
	x := s.Status
	rhat, ess := worst(x)
	odd := oddChains(x)
	f := func(x float64) Number { return Number(x) }
	out := &runView{
		ID: x.Run, Name: x.Name, State: x.State.String(), Ended: x.State.Ended(), Error: x.Error, Notice: x.Notice, Advice: append([]string{}, s.Advice...), Of: s.Chains, Window: x.Window, Windows: x.Windows,
		Part: f(s.Part), Orders: append([]string{}, s.Orders...), Committed: x.Committed, Target: x.Target, Seconds: f(x.Seconds), Sampling: f(x.Sampling), Left: f(x.SecondsLeft),
		RHat: f(rhat), Nested: f(x.NestedRHat), ESS: f(ess), ESSRate: f(x.ESSRate), Leapfrogs: x.Leapfrogs, Divergences: x.Divergences,
		Rule: rule{s.Rule.RHat, s.Rule.ESS}, Parameters: []parameter{}, Chains: chainsOf(x, odd), Nodes: nodesOf(x, s.Chains, s.Width), Odd: odd, Places: []place{},
		Events: append([]Event{}, s.Events...), Age: s.Age.Seconds(),
	}
	for _, p := range ranked(x.Parameters) {
		out.Parameters = append(out.Parameters, parameter{p.Name, f(p.Mean), f(p.SD), f(p.MCSE), f(p.ESS), f(p.RHat), f(p.NestedRHat)})
	}
	for _, p := range x.Places {
		out.Places = append(out.Places, place{p.Name, p.Count, p.Low, p.High})
	}
	var names []string
	for _, p := range out.Parameters[:min(curvesShown, len(out.Parameters))] {
		names = append(names, p.Name)
	}
	out.History = s.History.curves(names)
	return out
}

// ranked returns parameters by how bad they are: those that are worst by R-hat and by ESS, one of each in turn. What is not known is the worst.
func ranked(all []transport.ParameterStatus) []transport.ParameterStatus {
	by := func(of func(p *transport.ParameterStatus) float64) []int {
		order := make([]int, len(all))
		for i := range order {
			order[i] = i
		}
		slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(of(&all[a]), of(&all[b])) })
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

// mostDots is how many chains a page gets: more have no room beside one another.
const mostDots = 2048

// chainsOf returns the chains of a run; where there are very many, odd ones and some of all.
func chainsOf(s *transport.RunStatus, odd []Odd) (out chains) {
	places := map[string]int{}
	every := max(1, (len(s.Chains)+mostDots-1)/mostDots)
	for i := range s.Chains {
		c := &s.Chains[i]
		if i%every != 0 && !slices.ContainsFunc(odd, func(o Odd) bool { return *o.Chain == c.Chain }) {
			continue
		}
		if _, ok := places[c.Worker]; !ok {
			places[c.Worker] = len(out.Workers)
			out.Workers = append(out.Workers, c.Worker)
		}
		out.Chain, out.Worker = append(out.Chain, c.Chain), append(out.Worker, places[c.Worker])
		out.StepSize, out.Acceptance = append(out.StepSize, Number(c.StepSize)), append(out.Acceptance, Number(c.Acceptance))
		out.EBFMI = append(out.EBFMI, Number(c.EBFMI))
		out.Leapfrogs, out.Divergences = append(out.Leapfrogs, c.Leapfrogs), append(out.Divergences, c.Divergences)
	}
	return out
}

// nodesOf returns what each worker does of a run, the one that holds most packs first. The run has so many chains, in packs of a width.
func nodesOf(s *transport.RunStatus, chains, width int) []node {
	places := map[string]int{}
	out := []node{}
	at := func(name string) *node {
		i, ok := places[name]
		if !ok {
			i = len(out)
			places[name], out = i, append(out, node{Worker: name})
		}
		return &out[i]
	}
	for _, l := range s.Leases {
		if l.Worker == "" && s.State.Ended() {
			continue // nobody needs it
		}
		n := at(l.Worker)
		n.Packs, n.Behind = n.Packs+1, max(n.Behind, l.Behind)
	}
	for _, c := range s.Chains {
		if c.Worker == "" { // they were made before the coordinator that leads was there
			continue
		}
		n := at(c.Worker)
		n.Chains++
		n.StepSize += (Number(c.StepSize) - n.StepSize) / Number(n.Chains)
		n.Acceptance += (Number(c.Acceptance) - n.Acceptance) / Number(n.Chains)
	}
	for i := range out {
		if out[i].Chains == 0 {
			out[i].StepSize, out[i].Acceptance = Number(math.NaN()), Number(math.NaN())
		}
		if chains > mostDots { // the status lists only some
			out[i].Chains = 0
		}
	}
	for _, l := range s.Leases {
		if chains > mostDots && l.Worker != "" {
			at(l.Worker).Chains += min(width, chains-int(l.Lease.Pack)*width)
		}
	}
	slices.SortStableFunc(out, func(a, b node) int { return cmp.Or(cmp.Compare(b.Packs, a.Packs), cmp.Compare(a.Worker, b.Worker)) })
	return out
}
