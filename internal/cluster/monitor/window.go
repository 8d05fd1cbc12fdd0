package monitor

import (
	"context"
	"slices"

	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/verdict"
)

// window is the first draws of some chains of a run that may be growing. It implements verdict.Draws.
type window struct {
	verdict.Draws
	draws  int
	chains []int         // ascending; nil for all
	files  *store.Reader // needed only with chains
	run    *store.Run    // set by describe
}

// fewestSplit draws can be split in halves that have a variance.
const fewestSplit = 4

// largestWindow returns the draws that all chains have, unless some chains have more than twice as many together. Packs that
// wait for a worker would otherwise leave a run without diagnostics until its end.
func largestWindow(files *store.Reader) window {
	lengths := files.Lengths(store.Sampling)
	sorted := slices.Sorted(slices.Values(lengths))
	w := window{Draws: verdict.OnDisk{Reader: files}, draws: sorted[0], files: files}
	most := 2 * len(sorted) * sorted[0]
	for i, draws := range sorted[:len(sorted)-1] { // R-hat needs two chains
		if size := (len(sorted) - i) * draws; size > most && draws >= fewestSplit {
			most, w.draws = size, draws
		}
	}
	if w.draws > sorted[0] {
		for chain, n := range lengths {
			if n >= w.draws {
				w.chains = append(w.chains, chain)
			}
		}
	}
	return w
}

// describe sets the description that Run returns: that of an active run which has only the window's chains.
func (w *window) describe() {
	run := *w.Draws.Run()
	run.State = store.Running
	if w.chains != nil {
		run.Settings.Chains = len(w.chains)
	}
	w.run = &run
}

func (w window) Run() *store.Run { return w.run }

func (w window) Len(phase store.Phase) int {
	if phase != store.Sampling {
		return 0
	}
	return w.draws
}

func (w window) Elements(ctx context.Context, phase store.Phase, draws int, wanted []store.Element) ([][][]float64, error) {
	if w.chains == nil {
		return w.Draws.Elements(ctx, phase, draws, wanted)
	}
	return w.files.Part(ctx, store.Part{Phase: phase, End: draws, Chains: w.chains, Elements: wanted})
}

func (w window) Statistic(name string, phase store.Phase) ([][]float64, error) {
	if w.chains != nil {
		part, err := w.files.Part(context.Background(), store.Part{Phase: phase, End: w.draws, Chains: w.chains, Stats: []string{name}})
		if err != nil {
			return nil, err
		}
		return part[0], nil
	}
	chains, err := w.Draws.Statistic(name, phase)
	for c := range chains {
		chains[c] = chains[c][:w.draws]
	}
	return chains, err
}
