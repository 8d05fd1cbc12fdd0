package results

import (
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/store"
)

// RowWriter writes batches of draws without statistics to a store.Writer, row by row. Each chain's batches must arrive
// in order.
type RowWriter struct {
	w     *store.Writer
	row   store.Row
	width []int // bytes of each site
}

// NewRowWriter returns a RowWriter for use by one goroutine.
func NewRowWriter(w *store.Writer) *RowWriter {
	run := w.Run()
	s := &RowWriter{w: w, row: store.Row{Values: make([][]byte, len(run.Schema.Sites))}}
	for i := range run.Schema.Sites {
		site := &run.Schema.Sites[i]
		s.width = append(s.width, site.Size()*site.DType.Size())
	}
	return s
}

// Append adds a batch to its chain.
func (s *RowWriter) Append(b *chain.Batch) error {
	r := &s.row
	r.Chain, r.Phase = b.Chain, store.Sampling
	for k := range b.Len {
		r.Draw = b.First + int64(k)
		for i, n := range s.width {
			r.Values[i] = b.Values[i][k*n : (k+1)*n]
		}
		if err := s.w.Append(r); err != nil {
			return err
		}
	}
	return nil
}
