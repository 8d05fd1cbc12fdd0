package cmdstan

import (
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/drey-sampler/drey/internal/frontend/stan"
)

// openOutput creates a chain's output file and the function that computes its rows. end closes both.
func (r *run) openOutput(c chain, given func(string) bool) (s *csvWriter, o *outputs, end func(error) error, err error) {
	tracing.Lock()
	o, err = r.outputs(c, given)
	tracing.Unlock()
	if err != nil {
		return nil, nil, nil, err
	}
	if s, err = r.create(c); err != nil {
		o.close()
		return nil, nil, nil, err
	}
	return s, o, func(err error) error {
		o.close()
		return s.close(err)
	}, nil
}

// fixedParam runs a chain whose parameters stay at their initial values, or that has no parameters. The file has the
// columns that clients expect of the algorithm they requested.
func (r *run) fixedParam(c chain) error {
	from, err := r.readInit(c)
	if err != nil {
		return err
	}
	s, o, end, err := r.openOutput(c, from.has)
	if err != nil {
		return err
	}
	a, names, warmup := r.args.at("method"), samplerColumns[:2], 0
	hmc := a.at("algorithm").value == "hmc"
	if hmc {
		names, warmup = samplerColumns, a.at("num_warmup").int()
	}
	s.header(names, r.instance, stan.Parameters)
	parameters, began := from.draw(r.instance.Of(stan.Parameters), c.random()), time.Now()
	rows := func(transitions int) {
		for i := 0; err == nil && i < thinned(transitions, a.at("thin").int()); i++ {
			_, err = s.writeDraw(o, parameters, make([]float64, len(names))...)
			err = errors.Join(err, r.ctx.Err())
		}
	}
	if a.at("save_warmup").bool() {
		rows(warmup)
	}
	if hmc {
		s.comment(r.newMetric(nil).lines()...)
	}
	rows(a.at("num_samples").int())
	times := elapsed(0, time.Since(began).Seconds())
	s.comment(times...)
	if err := end(err); err != nil {
		return err
	}
	r.newProgress(c, warmup).advance(1)
	r.printf("%s\n", strings.Join(times, "\n"))
	return nil
}

// generate implements the generate_quantities method.
func (r *run) generate() error {
	if len(r.instance.Of(stan.GeneratedQuantities)) == 0 {
		return errors.New("the model doesn't generate any quantities of interest")
	}
	if r.args.at("method.fitted_params").value == "" {
		return errors.New("fitted_params is missing: the CSV file with the draws")
	}
	return r.eachChain(func(c chain) error {
		t, err := readStanCSV(c.file(r.args.at("method.fitted_params"), true))
		if err != nil {
			return err
		}
		parameters, err := t.parameters(r.instance)
		if err != nil {
			return err
		}
		s, o, end, err := r.openOutput(c, allConstrained)
		if err != nil {
			return err
		}
		s.header(nil, r.instance, stan.GeneratedQuantities)
		for _, row := range slices.Concat(t.warmup, t.rows) {
			if _, err := s.writeDraw(o, parameters(row)); err != nil || r.ctx.Err() != nil {
				return end(errors.Join(err, r.ctx.Err()))
			}
		}
		return end(nil)
	})
}
