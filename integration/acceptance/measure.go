package main

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"sync"

	"github.com/drey-sampler/drey/integration/internal/sampling"
	"github.com/drey-sampler/drey/integration/internal/survey"
	"github.com/drey-sampler/drey/integration/posteriors"
	"github.com/drey-sampler/drey/pkg/diag"
)

// identity says which run it was.
type identity struct {
	Model  string  `json:"model"`
	Rate   float64 `json:"rate"`
	Seed   int     `json:"seed"`
	Chains int     `json:"chains"`
	Warmup int     `json:"warmup"`
	Draws  int     `json:"draws"`
}

// run is what sampling a model once gave.
type run struct {
	identity
	ESS             float64 `json:"ess"` // bulk, the least
	Leapfrogs       int64   `json:"leapfrogs"`
	WarmupLeapfrogs int64   `json:"warmup_leapfrogs"`
	Divergences     int64   `json:"divergences"`
	Tails           []tail  `json:"tails,omitempty"`
}

// tail is the fraction of draws that are not above a quantile of the reference draws.
type tail struct {
	Quantity    string  `json:"quantity"`
	Probability float64 `json:"probability"` // of the quantile
	Fraction    float64 `json:"fraction"`
	ESS         float64 `json:"ess"` // of the draws' own quantile there
}

// result is the runs of a model, by rate and seed.
type result struct {
	name string
	runs [][]run
}

// measure runs every target with every rate and seed, but for runs that the file of results has, and returns them in the order of
// targets. Seeds come one after the other, so that what is there after an interruption compares all models.
func (s settings) measure(ctx context.Context, models []survey.Target) ([]result, error) {
	known, err := s.known()
	if err != nil {
		return nil, err
	}
	figures, err := posteriors.Figures()
	if err != nil {
		return nil, err
	}
	var mu sync.Mutex // guards the file of results and s.progress
	results := make([]result, len(models))
	var jobs []func() error
	for seed := range s.seeds {
		for i, t := range models {
			if seed == 0 {
				results[i] = result{name: t.Name, runs: make([][]run, len(s.rates))}
			}
			for k, rate := range s.rates {
				id := identity{t.Name, rate, seed + 1, s.chains, s.warmup, s.draws}
				results[i].runs[k] = append(results[i].runs[k], known[id])
				if known[id].Model != "" {
					continue
				}
				jobs = append(jobs, func() error {
					r, err := sample(t, id, figures[t.Name])
					if err != nil {
						return fmt.Errorf("%s, rate %v, seed %d: %w", t.Name, rate, seed+1, err)
					}
					mu.Lock()
					defer mu.Unlock()
					results[i].runs[k][seed] = r
					return s.keep(r)
				})
			}
		}
	}
	err = survey.Run(ctx, s.workers, jobs)
	return results, err
}

// sample samples a target once.
func sample(t survey.Target, id identity, figures []posteriors.Figure) (run, error) {
	m, err := t.Model()
	if err != nil {
		return run{}, err
	}
	quantities := posteriors.Quantities(figures)
	if len(figures) == 0 {
		if quantities, _, err = survey.Position(m); err != nil {
			return run{}, err
		}
	}
	cfg := t.Config(uint64(id.Seed))
	cfg.Chain.TargetAccept, cfg.Chain.ShortenSteps, cfg.Chain.Warmup = id.Rate, id.Rate == 0, id.Warmup
	cfg.Chains, cfg.Draws, cfg.MostDraws = id.Chains, id.Draws, id.Draws
	cfg.Needs = sampling.Precision{RHat: math.Inf(1)} // so many draws, however good
	r, err := sampling.Sample(m, cfg, quantities)
	if err != nil {
		return run{}, err
	}
	out := run{identity: id, ESS: r.LeastESS, Leapfrogs: r.Leapfrogs, WarmupLeapfrogs: r.Warmup, Divergences: r.Divergences}
	for i, f := range figures {
		if f.HasTails {
			out.Tails = append(out.Tails, tailOf(f.Quantity, r.Draws[i], 0.05, f.Q5), tailOf(f.Quantity, r.Draws[i], 0.95, f.Q95))
		}
	}
	return out, nil
}

// tailOf compares draws with the quantile that a reference has at a probability.
func tailOf(quantity string, draws [][]float64, probability, quantile float64) tail {
	below, all := 0, 0
	for _, chain := range draws {
		for _, x := range chain {
			if x <= quantile {
				below++
			}
		}
		all += len(chain)
	}
	return tail{quantity, probability, float64(below) / float64(all), diag.ESSQuantile(draws, probability)}
}

// known returns the runs that the file of results has.
func (s settings) known() (map[identity]run, error) {
	out := map[identity]run{}
	if s.results == "" {
		return out, nil
	}
	file, err := os.Open(s.results)
	if errors.Is(err, fs.ErrNotExist) {
		return out, nil
	}
	if err != nil {
		return nil, err
	}
	defer file.Close()
	for d := json.NewDecoder(bufio.NewReader(file)); ; {
		var r run
		switch err := d.Decode(&r); {
		case err == io.EOF:
			return out, nil
		case err != nil:
			return nil, fmt.Errorf("%s: after %d runs: %w", s.results, len(out), err)
		}
		out[r.identity] = r
	}
}

// keep tells a run, and adds it to the file of results.
func (s settings) keep(r run) error {
	fmt.Fprintf(s.progress, "%s rate %s seed %d: ESS %.0f, %d + %d leapfrogs, %d divergences\n",
		r.Model, nameOf(r.Rate), r.Seed, r.ESS, r.WarmupLeapfrogs, r.Leapfrogs, r.Divergences)
	if s.results == "" {
		return nil
	}
	line, err := json.Marshal(r)
	if err != nil {
		return err
	}
	file, err := os.OpenFile(s.results, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o666)
	if err != nil {
		return err
	}
	_, err = file.Write(append(line, '\n'))
	return errors.Join(err, file.Close())
}
