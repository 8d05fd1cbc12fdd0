package dashboard

import (
	"net/http"
	"strconv"

	"github.com/drey-sampler/drey/internal/view/canvas"
	"github.com/drey-sampler/drey/internal/view/plot"
	"github.com/drey-sampler/drey/pkg/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// picturedChains is how many chains a picture is of, unless some are asked for.
const picturedChains = 16

// Widths of pictures in pixels.
const (
	narrowest = 200
	widest    = 2000
)

// draw returns an SVG in the colours of the page.
func (s *Server) draw(w http.ResponseWriter, r *http.Request) error {
	return s.reading(r, picturedChains, func(d *store.Reader, l *reel) error {
		p, err := pictured(r, d, l)
		if err != nil {
			return err
		}
		width, err := strconv.Atoi(r.URL.Query().Get("width"))
		if err != nil {
			width = canvas.Width
		}
		w.Header().Set("Content-Type", "image/svg+xml")
		w.Header().Set("Cache-Control", "no-store")
		_, _ = w.Write([]byte(p.SVG(float64(min(max(width, narrowest), widest)), canvas.Inherited))) // a browser that is gone needs no answer
		return nil
	})
}

func pictured(r *http.Request, d *store.Reader, l *reel) (p canvas.Figure, err error) {
	names := r.URL.Query()["parameter"]
	switch kind := r.PathValue("kind"); kind {
	case "ranks", "density", "pairs":
		x, err := l.show(r.Context(), d, names...)
		if err != nil {
			return p, err
		}
		if kind == "ranks" {
			return plot.Ranks(x.parameters(names, false)), nil
		}
		if kind == "density" {
			return plot.Density(x.parameters(names, false), interval), nil
		}
		return plot.Pairs(x.parameters(names, true), x.divergences()), nil
	case "energy":
		end := d.Len(store.Sampling) // how energies change is seen in draws that follow one another
		x, err := d.Part(r.Context(), store.Part{First: max(0, end-latestDraws), End: end, Chains: l.chains, Stats: []string{"energy"}})
		if err != nil {
			return p, err
		}
		return plot.Energy(x[0]), nil
	default:
		return p, transport.Errorf(transport.NotFound, "page", "unknown plot %q: want ranks, density, pairs or energy", kind)
	}
}

// latestDraws is how many draws a picture of energies is of.
const latestDraws = 1000

// interval is the probability of the interval below a density, as summaries have it.
const interval = 0.9

// parameters returns the draws as pictures take them; with marked, those that ended in a divergence follow the others, of which some are missing else.
func (x *sample) parameters(names []string, marked bool) []plot.Parameter {
	out := make([]plot.Parameter, len(names))
	for i, name := range names {
		out[i] = plot.Parameter{Name: name, Draws: x.values[i], Chains: x.chains}
		if marked {
			for c := range out[i].Draws {
				out[i].Draws[c] = append(out[i].Draws[c], x.marked[i][c]...)
			}
		}
	}
	return out
}

// divergences says which draws of parameters ended in a divergence: those that follow the others.
func (x *sample) divergences() [][]float64 {
	out := make([][]float64, len(x.chains))
	for c := range out {
		out[c] = make([]float64, len(x.values[0][c]))
		for t := len(out[c]) - len(x.marked[0][c]); t < len(out[c]); t++ {
			out[c][t] = 1
		}
	}
	return out
}
