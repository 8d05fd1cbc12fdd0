package compiled

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Evaluate runs a program once on an engine. in holds each parameter's elements, little-endian.
func Evaluate(eng engine.Engine, f *tensor.Func, in [][]byte) ([]*tensor.Array, error) {
	e, err := NewEvaluator(eng, f)
	if err != nil {
		return nil, err
	}
	defer e.Close()
	for i, b := range in {
		if err := e.Put(i, b); err != nil {
			return nil, err
		}
	}
	if err := e.Run(); err != nil {
		return nil, err
	}
	return e.Results(), nil
}

// EvaluateOnData runs a program once, with its last parameters bound to the columns and the others zero.
func EvaluateOnData(eng engine.Engine, f *tensor.Func, columns []dataset.Column) ([]*tensor.Array, error) {
	s, err := Open(eng, f, columns)
	if err != nil {
		return nil, err
	}
	defer s.Close()
	return s.Call()
}

// Evaluator runs a program repeatedly. It is not safe for concurrent use.
type Evaluator struct {
	f       *tensor.Func
	session *Session
	raw     [][]byte

	converted []byte // PutFloats reuses it
}

// NewEvaluator compiles a program, and binds its last parameters to the columns.
func NewEvaluator(eng engine.Engine, f *tensor.Func, columns ...dataset.Column) (*Evaluator, error) {
	s, err := Open(eng, f, columns)
	if err != nil {
		return nil, err
	}
	return evaluatorOf(f, s), nil
}

func evaluatorOf(f *tensor.Func, s *Session) *Evaluator {
	e := &Evaluator{f: f, session: s}
	for _, p := range f.Out {
		e.raw = append(e.raw, make([]byte, engine.SizeOf(p)))
	}
	return e
}

// Fork returns another Evaluator of the same program, with the columns that e was made with. It must be closed before e.
func (e *Evaluator) Fork() (*Evaluator, error) {
	s, err := e.session.Fork()
	if err != nil {
		return nil, err
	}
	return evaluatorOf(e.f, s), nil
}

// Bytes returns the memory of the Evaluator's session and results.
func (e *Evaluator) Bytes() int64 {
	bytes := e.session.Bytes()
	for _, raw := range e.raw {
		bytes += int64(len(raw))
	}
	return bytes
}

// Put sets a parameter's elements, little-endian. They persist across calls of Run.
func (e *Evaluator) Put(param int, data []byte) error { return e.session.Put(param, data) }

// PutFloats is Put for numbers, which it converts to the parameter's type.
func (e *Evaluator) PutFloats(param int, values []float64) error {
	e.converted = AppendFloats(e.converted[:0], e.f.In[param].DType, values)
	return e.Put(param, e.converted)
}

// AppendFloats appends numbers as little-endian elements of a type.
func AppendFloats(dst []byte, dtype tensor.DType, values []float64) []byte {
	if dtype != tensor.F64 {
		return append(dst, engine.Bytes(tensor.ArrayOf(dtype, []int{len(values)}, values))...)
	}
	const size = 8
	at := len(dst)
	dst = slices.Grow(dst, size*len(values))[:at+size*len(values)]
	for i, x := range values {
		binary.LittleEndian.PutUint64(dst[at+size*i:], math.Float64bits(x))
	}
	return dst
}

// PutColumns sets the parameters from first on.
func (e *Evaluator) PutColumns(first int, columns []dataset.Column) (err error) {
	for i, c := range columns {
		err = errors.Join(err, e.Put(first+i, c.Bytes))
	}
	return err
}

// PutKey sets the three parameters, from first on, that determine a program's random numbers.
func (e *Evaluator) PutKey(first int, seed uint64, chain, draw int) error {
	return errors.Join(
		e.Put(first, binary.LittleEndian.AppendUint64(nil, seed)),
		e.Put(first+1, binary.LittleEndian.AppendUint32(nil, uint32(chain))),
		e.Put(first+2, binary.LittleEndian.AppendUint32(nil, uint32(draw))),
	)
}

// At runs the program with x as its first parameter, and returns the results.
func (e *Evaluator) At(x []float64) ([]*tensor.Array, error) {
	if err := errors.Join(e.PutFloats(0, x), e.Run()); err != nil {
		return nil, err
	}
	return e.Results(), nil
}

// Run evaluates the program.
func (e *Evaluator) Run() error {
	if err := e.session.Run(); err != nil {
		return fmt.Errorf("%s: %w", e.f.Name, err)
	}
	for i, b := range e.raw {
		if err := e.session.Get(i, b); err != nil {
			return err
		}
	}
	return nil
}

// Time returns how long the given number of runs take, without reading their results.
func (e *Evaluator) Time(runs int) (time.Duration, error) {
	began := time.Now()
	for range runs {
		if err := e.session.Run(); err != nil {
			return 0, fmt.Errorf("%s: %w", e.f.Name, err)
		}
	}
	return time.Since(began), nil
}

// Results returns the results of the last Run.
func (e *Evaluator) Results() []*tensor.Array {
	out := make([]*tensor.Array, len(e.raw))
	for i, p := range e.f.Out {
		out[i] = engine.ArrayOf(p.DType, p.Shape, e.raw[i])
	}
	return out
}

// Raw returns the little-endian elements of a result. They are valid until the next Run.
func (e *Evaluator) Raw(result int) []byte { return e.raw[result] }

// Close frees the program. It does nothing for nil.
func (e *Evaluator) Close() error {
	if e == nil {
		return nil
	}
	return e.session.Close()
}

// SessionBytes returns the evaluator's memory, as Func.SessionBytes does.
func (e *Evaluator) SessionBytes() int64 { return e.session.Bytes() }
