// Package rowprogram runs programs that derive from reduce.Cut.Each, the log likelihood of each row, on the shards of a
// table. It also finds the values on which every row depends.
package rowprogram

import (
	"encoding/binary"
	"errors"
	"iter"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// The parameters of reduce.Cut.Each.
const (
	ParamValues = iota
	ParamRows
	ParamShared
)

// BlockRows is the most rows that a program takes at once. Its intermediate results, such as those of a spline basis, can
// take kilobytes for each.
const BlockRows = 2048

// Program is a program whose parameters are those of reduce.Cut.Each, and perhaps more. Its results are f64.
type Program struct {
	Func   *tensor.Func
	Shared [][]byte
	// Compiled saves a compilation in each pass and thread. It is nil on other machines.
	Compiled interface {
		Share() (*compiled.Session, error)
		Close() error
	}
}

// New traces and compiles a program. The caller closes Compiled.
func New(name string, in []tensor.Param, shared [][]byte, body func([]tensor.Value) []tensor.Value) (*Program, error) {
	f, err := tensor.Trace(name, in[ParamValues].DType, in, func(args []tensor.Value) []tensor.Value {
		out := body(args)
		for i, x := range out {
			out[i] = tensor.In(args[0], x).Convert(tensor.F64)
		}
		return out
	})
	if err != nil {
		return nil, err
	}
	p := &Program{Func: simplify.Run(f), Shared: shared}
	p.Compiled, err = compiled.Bind(engines.Host(), p.Func, nil)
	return p, err
}

// Session runs a Program on one thread.
type Session struct {
	*compiled.Session
	program *Program
	raw     []byte
	Results [][]float64 // of the last run
}

// Open returns a session at the given values. more holds the parameters after the columns.
func (p *Program) Open(values []float64, more ...[]float64) (s *Session, err error) {
	s = &Session{program: p}
	if p.Compiled != nil {
		s.Session, err = p.Compiled.Share()
	} else {
		s.Session, err = compiled.Open(engines.Host(), p.Func, nil)
	}
	if err != nil {
		return nil, err
	}
	err = s.putFloats(ParamValues, values)
	for i, data := range p.Shared {
		err = errors.Join(err, s.Put(ParamShared+i, data))
	}
	for i, x := range more {
		err = errors.Join(err, s.putFloats(len(p.Func.In)-len(more)+i, x))
	}
	if err != nil {
		return nil, errors.Join(err, s.Close())
	}
	for _, out := range p.Func.Out {
		s.Results = append(s.Results, make([]float64, tensor.NumElements(out.Shape)))
	}
	return s, nil
}

func (s *Session) putFloats(param int, x []float64) error {
	return s.Put(param, engine.Bytes(tensor.ArrayOf(s.Param(param).DType, []int{len(x)}, x)))
}

// PutLast sets the last parameter.
func (s *Session) PutLast(x []float64) error { return s.putFloats(len(s.program.Func.In)-1, x) }

// Blocks divides a shard into parts of at most BlockRows rows.
func Blocks(x *shards.Shard) iter.Seq[*shards.Shard] {
	return func(yield func(*shards.Shard) bool) {
		for first := 0; first < x.Rows; first += BlockRows {
			block := &shards.Shard{First: x.First + first, Rows: min(BlockRows, x.Rows-first), Columns: slices.Clone(x.Columns)}
			for i, c := range x.Columns {
				size := len(c.Bytes) / x.Rows
				block.Columns[i].Bytes = c.Bytes[first*size:][:block.Rows*size]
			}
			if !yield(block) {
				return
			}
		}
	}
}

// RunBlocks runs the program on each block of a shard, and then calls use.
func (s *Session) RunBlocks(x *shards.Shard, use func(block *shards.Shard)) error {
	for block := range Blocks(x) {
		if err := s.RunBlock(block); err != nil {
			return err
		}
		use(block)
	}
	return nil
}

// RunBlock sets Results to those of a block.
func (s *Session) RunBlock(x *shards.Shard) error {
	err := s.Put(ParamRows, engine.Bytes(vec.Integers([]int{x.Rows})))
	for i, c := range x.Columns {
		param, data := ParamShared+len(s.program.Shared)+i, c.Bytes
		if size := engine.SizeOf(s.Param(param)); len(data) < size { // zeros could make a masked derivative NaN
			data = slices.Repeat(data, size/len(data)+1)[:size]
		}
		err = errors.Join(err, s.Put(param, data))
	}
	if err := errors.Join(err, s.Run()); err != nil {
		return err
	}
	for i, result := range s.Results {
		raw := slices.Grow(s.raw[:0], 8*len(result))[:8*len(result)]
		if err := s.Get(i, raw); err != nil {
			return err
		}
		for k := range result {
			result[k] = math.Float64frombits(binary.LittleEndian.Uint64(raw[8*k:]))
		}
		s.raw = raw
	}
	return nil
}

// dependents returns the nodes of f that depend on some of its parameters.
func dependents(f *tensor.Func, params []tensor.Value) map[*tensor.Node]bool {
	out := map[*tensor.Node]bool{}
	for _, p := range params {
		out[p.Node()] = true
	}
	for _, n := range f.Body.Nodes {
		out[n] = out[n] || slices.ContainsFunc(n.Inputs(), func(v tensor.Value) bool { return out[v.Node()] })
	}
	return out
}

// ScanDirections calls f once for each row of directions, and stacks the listed results. The arguments are fixed, followed
// by spread of that row. What depends only on fixed is computed once.
func ScanDirections(f *tensor.Func, results, fixed []tensor.Value, directions tensor.Value, spread func(tensor.Value) []tensor.Value) []tensor.Value {
	before := &tensor.Region{Params: f.Body.Params[:len(fixed)]}
	loop := &tensor.Region{Params: f.Body.Params[len(fixed):], Results: results}
	varies := dependents(f, loop.Params)
	for _, n := range f.Body.Nodes {
		if !varies[n] {
			before.Nodes = append(before.Nodes, n)
		}
		if varies[n] || n.Op == tensor.OpBroadcast { // which is free where it is used
			loop.Nodes = append(loop.Nodes, n)
		}
	}
	env := tensor.Env{}
	tensor.CopyRegion(before, env, fixed, nil)
	rows := []tensor.Value{tensor.In(fixed[0], directions)}
	_, out := tensor.ScanN(nil, rows, directions.Dim(0), false, func(_, row []tensor.Value) ([]tensor.Value, []tensor.Value) {
		return nil, tensor.CopyRegion(loop, env, spread(row[0]), nil)
	})
	return out
}
