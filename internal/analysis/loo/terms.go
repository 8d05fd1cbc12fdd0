package loo

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/drey-sampler/drey/internal/compiler/reduce"
	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// terms evaluates sums of terms of a log density in some draws of a run, on one thread.
type terms struct{ *evaluation }

// largeColumns is the size of data, in bytes, from which on sufficient statistics may save more time than they take.
const largeColumns = 64 << 10

// openTerms compiles the sums of groups of results of b.SiteLogDensity.
func (k *priorChecker) openTerms(b *model.Bundle, groups [][]string) (*terms, error) {
	s, err := locked(k.tracing, func() (*Source, error) {
		traced, err := k.traced.get(k.model, b, groups)
		if err != nil {
			return nil, err
		}
		s := &Source{manifest: &b.Manifest, program: traced.program, digest: traced.digest, evaluators: k.evaluators}
		s.columns = pick(slices.Concat(k.model.Columns, traced.constants), traced.kept)
		return s, s.useSufficientStatistics()
	})
	if err != nil {
		return nil, err
	}
	e, err := s.start(k.draws, s.program, 1)
	return &terms{e}, err
}

// locked calls f while it holds a lock, which a panic of f releases too.
func locked[T any](l sync.Locker, f func() (T, error)) (T, error) {
	l.Lock()
	defer l.Unlock()
	return f()
}

// pick returns the columns for some parameters of a program whose first parameter is the draw.
func pick(columns []model.Column, params []int) []model.Column {
	out := make([]model.Column, len(params))
	for i, param := range params {
		out[i] = columns[param-1]
	}
	return out
}

// useSufficientStatistics replaces many rows by sufficient statistics where there are any. The chains do so too, and
// reading all rows in each draw would take longer than they did.
func (s *Source) useSufficientStatistics() error {
	if !slices.ContainsFunc(s.columns, func(c model.Column) bool { return len(c.Bytes) >= largeColumns }) {
		return nil
	}
	r, err := reduce.Run(s.program, func(param int) *tensor.Array { return s.columns[param-1].Shared() })
	if r == nil || err != nil {
		return err
	}
	for i, a := range r.Data {
		s.columns = append(s.columns, dataset.ColumnOf(fmt.Sprint("sums:", i), a))
	}
	program, kept := simplify.Used(r.Func, 1)
	s.program, s.digest, s.columns = program, "", pick(s.columns, kept)
	return nil
}

// evaluate returns each sum in n evenly spaced draws, chain after chain: [sum][draw].
func (t *terms) evaluate(ctx context.Context, n int) ([][]float64, error) {
	out, thread, values := make([][]float64, len(t.density.Out)), t.threads[0], t.newValues()
	for _, draw := range evenly(t.chains*t.draws, n) {
		if ctx.Err() != nil {
			return nil, context.Cause(ctx)
		}
		if err := t.run(thread, values, draw/t.draws, draw%t.draws, 1); err != nil {
			return nil, err
		}
		for i, p := range t.density.Out {
			out[i] = append(out[i], p.DType.Float(thread.Lane(0).Raw(i)))
		}
	}
	for _, logs := range out {
		if !imputeNonFinite(logs) {
			return nil, errors.New("the log density is not finite in many of the stored draws")
		}
	}
	return out, nil
}

// imputeNonFinite replaces log densities that are not finite by the mean of the others, so that they add nothing to a
// covariance. They come from draws that were rounded onto a bound of their support. It fails for more than a tenth.
func imputeNonFinite(logs []float64) bool {
	sum, n := 0.0, 0
	for _, x := range logs {
		if !numeric.NotFinite(x) {
			sum, n = sum+x, n+1
		}
	}
	for i, x := range logs {
		if numeric.NotFinite(x) {
			logs[i] = sum / float64(n)
		}
	}
	return 10*n >= 9*len(logs)
}
