package dashboard

import (
	"net/http"
	"slices"
	"strconv"

	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/view/canvas"
	"github.com/drey-sampler/drey/internal/view/plot"
	"github.com/drey-sampler/drey/pkg/transport"
)

// plottedChains is the default number of chains in a plot.
const plottedChains = 16

// Bounds on the width of plots, in pixels.
const (
	narrowest = 200
	widest    = 2000
)

// theme takes the dashboard's colours, of which there is one for each of the tracedChains.
var theme = func() *canvas.Theme {
	out := *canvas.Inherited
	out.Series = slices.Concat(out.Series, []string{"var(--series-6,#6a3d9a)", "var(--series-7,#7f8c00)"})
	return &out
}()

// servePlot answers with an SVG in the dashboard's colours.
func (s *Server) servePlot(w http.ResponseWriter, r *http.Request) error {
	return s.withTraces(r, plottedChains, func(d *store.Reader, l *traceCache) error {
		p, err := plotOf(r, d, l)
		if err != nil {
			return err
		}
		width, err := strconv.Atoi(r.URL.Query().Get("width"))
		if err != nil {
			width = canvas.Width
		}
		w.Header().Set("Content-Type", "image/svg+xml")
		w.Header().Set("Cache-Control", "no-store")
		_, _ = w.Write([]byte(p.SVG(float64(min(max(width, narrowest), widest)), theme))) // the client may have disconnected
		return nil
	})
}

func plotOf(r *http.Request, d *store.Reader, l *traceCache) (p canvas.Figure, err error) {
	names := r.URL.Query()["parameter"]
	switch kind := r.PathValue("kind"); kind {
	case "ranks", "density", "pairs":
		x, err := l.get(r.Context(), d, names...)
		if err != nil {
			return p, err
		}
		if kind == "ranks" {
			return plot.Ranks(x.parameters(names, false)), nil
		}
		if kind == "density" {
			return plot.Density(x.parameters(names, false), interval, nil), nil
		}
		return plot.Pairs(x.parameters(names, true), x.divergences(), nil), nil
	case "energy":
		end := d.Len(store.Sampling) // energy transitions need consecutive draws, so the thinned cache won't do
		x, err := d.Part(r.Context(), store.Part{First: max(0, end-energyDraws), End: end, Chains: l.chains, Stats: []string{"energy"}})
		if err != nil {
			return p, err
		}
		return plot.EnergyOfPart(x[0]), nil
	default:
		return p, transport.Errorf(transport.NotFound, "page", "unknown plot %q: want ranks, density, pairs or energy", kind)
	}
}

// energyDraws is the number of recent draws in an energy plot.
const energyDraws = 1000

// interval is the probability of the credible interval under a density plot, as in summaries.
const interval = 0.9

// parameters converts the draws for plotting. With marked it appends the divergent draws, which thinning may have
// dropped.
func (x *traces) parameters(names []string, marked bool) []plot.Parameter {
	out := make([]plot.Parameter, len(names))
	for i, name := range names {
		out[i] = plot.Parameter{Name: name, Draws: x.values[i], Chains: x.chains}
		if marked {
			for c := range out[i].Draws {
				out[i].Draws[c] = append(out[i].Draws[c], x.divergent[i][c]...)
			}
		}
	}
	return out
}

// divergences flags the divergent draws that parameters appended.
func (x *traces) divergences() [][]float64 {
	out := make([][]float64, len(x.chains))
	for c := range out {
		out[c] = make([]float64, len(x.values[0][c]))
		for t := len(out[c]) - len(x.divergent[0][c]); t < len(out[c]); t++ {
			out[c][t] = 1
		}
	}
	return out
}
