package dashboard

import (
	"cmp"
	"math"
	"slices"

	"github.com/drey-sampler/drey/pkg/transport"
)

// maxWarmupRows is the number of chains or packs whose warmup is shown.
const maxWarmupRows = 12

// warmupView is the progress of a run's warmup.
type warmupView struct {
	Part        Number      `json:"part"`
	Transitions uint64      `json:"transitions"` // planned per chain; 0 if unknown
	Rows        []warmupRow `json:"rows"`        // the slowest, in the order of their chains
	Others      int         `json:"others"`      // rows left out
}

// warmupRow is the progress of a chain, or of a pack of chains.
type warmupRow struct {
	First    int    `json:"first"` // its first and last chain
	Last     int    `json:"last"`
	Part     Number `json:"part"`
	StepSize Number `json:"step"`
	Worker   string `json:"worker"`
}

// warmupOf returns the progress of a sampler's warmup, or nil in any other phase, and if its length is unknown.
func warmupOf(d *RunDetail) *warmupView {
	s := d.Status
	if s.State != transport.Warming || d.Fit != nil || s.Phase != "" {
		return nil
	}
	out := &warmupView{Part: Number(d.Part), Transitions: s.Transitions, Rows: []warmupRow{}}
	for i, part := range d.Warmed[:min(len(d.Warmed), len(s.Chains))] {
		out.Rows = append(out.Rows, warmupRow{First: i, Last: i, Part: Number(part), StepSize: Number(s.Chains[i].StepSize)})
	}
	for _, l := range s.Leases {
		first, part := int(l.Lease.Pack)*d.Width, warmupDone(d.Schedule, s.Windows, l.Committed)
		out.Rows = append(out.Rows, warmupRow{first, min(first+d.Width, d.Chains) - 1, Number(part), Number(math.NaN()), l.Worker})
	}
	if len(out.Rows) > 0 {
		out.Part = 0
		for _, r := range out.Rows {
			out.Part += r.Part / Number(len(out.Rows))
		}
	}
	if out.Others = max(0, len(out.Rows)-maxWarmupRows); out.Others > 0 {
		slices.SortStableFunc(out.Rows, func(a, b warmupRow) int { return cmp.Compare(a.Part, b.Part) })
		out.Rows = out.Rows[:maxWarmupRows]
		slices.SortFunc(out.Rows, func(a, b warmupRow) int { return a.First - b.First })
	}
	return out
}

// warmupDone returns the share of warmup's transitions that are in the first done of all blocks. schedule is the original
// plan. If warmup has been shortened since, the share is that of the blocks.
func warmupDone(schedule []transport.Step, all uint32, done uint64) float64 {
	if done >= uint64(all) || len(schedule) != int(all) {
		return min(1, float64(done)/float64(max(1, all)))
	}
	made, planned := 0.0, 0.0
	for i, step := range schedule {
		if planned += float64(step.Draws); uint64(i) < done {
			made = planned
		}
	}
	return made / planned
}
