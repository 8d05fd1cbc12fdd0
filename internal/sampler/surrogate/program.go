package surrogate

// This file runs the programs of a pass on shards.

import (
	"encoding/binary"
	"errors"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/sampler/compiled"
	"github.com/drey-sampler/drey/internal/sampler/vec"
	"github.com/drey-sampler/drey/pkg/engine"
	"github.com/drey-sampler/drey/pkg/engine/wasm"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/simplify"
)

// The parameters of reduce.Cut.Each.
const (
	paramValues = iota
	paramRows
	paramShared
)

// blockRows is the most rows that a program takes at once. Its intermediate results, such as those of a spline basis, can
// take kilobytes for each.
const blockRows = 2048

// shardProgram is a program whose parameters are those of reduce.Cut.Each, and perhaps more. Its results are f64.
type shardProgram struct {
	Func   *tensor.Func
	Shared [][]byte
	// Compiled saves a compilation in each pass and thread. It is nil on other machines.
	Compiled interface {
		Share() (*compiled.Session, error)
		Close() error
	}
}

// newShardProgram traces and compiles a program. The caller closes Compiled.
func newShardProgram(name string, in []tensor.Param, shared [][]byte, body func([]tensor.Value) []tensor.Value) (*shardProgram, error) {
	f, err := tensor.Trace(name, in[paramValues].DType, in, func(args []tensor.Value) []tensor.Value {
		out := body(args)
		for i, x := range out {
			out[i] = tensor.In(args[0], x).Convert(tensor.F64)
		}
		return out
	})
	if err != nil {
		return nil, err
	}
	p := &shardProgram{Func: simplify.Run(f), Shared: shared}
	p.Compiled, err = compiled.Bind(wasm.Engine{}, p.Func, nil)
	return p, err
}

// shardSession runs a shardProgram on one thread.
type shardSession struct {
	*compiled.Session
	program *shardProgram
	raw     []byte
	results [][]float64 // of the last run
}

// open returns a session at the given values. more holds the parameters after the columns.
func (p *shardProgram) open(values []float64, more ...[]float64) (s *shardSession, err error) {
	s = &shardSession{program: p}
	if p.Compiled != nil {
		s.Session, err = p.Compiled.Share()
	} else {
		s.Session, err = compiled.Open(wasm.Engine{}, p.Func, nil)
	}
	if err != nil {
		return nil, err
	}
	err = s.putFloats(paramValues, values)
	for i, data := range p.Shared {
		err = errors.Join(err, s.Put(paramShared+i, data))
	}
	for i, x := range more {
		err = errors.Join(err, s.putFloats(len(p.Func.In)-len(more)+i, x))
	}
	if err != nil {
		return nil, errors.Join(err, s.Close())
	}
	for _, out := range p.Func.Out {
		s.results = append(s.results, make([]float64, tensor.NumElements(out.Shape)))
	}
	return s, nil
}

func (s *shardSession) putFloats(param int, x []float64) error {
	return s.Put(param, engine.Bytes(tensor.ArrayOf(s.Param(param).DType, []int{len(x)}, x)))
}

// runBlocks runs the program on each block of a shard, and then calls use.
func (s *shardSession) runBlocks(x *shards.Shard, use func(block *shards.Shard)) error {
	for first := 0; first < x.Rows; first += blockRows {
		block := &shards.Shard{First: x.First + first, Rows: min(blockRows, x.Rows-first), Columns: slices.Clone(x.Columns)}
		for i, c := range x.Columns {
			size := len(c.Bytes) / x.Rows
			block.Columns[i].Bytes = c.Bytes[first*size:][:block.Rows*size]
		}
		if err := s.run(block); err != nil {
			return err
		}
		use(block)
	}
	return nil
}

// run sets results to those of a block.
func (s *shardSession) run(x *shards.Shard) error {
	err := s.Put(paramRows, engine.Bytes(vec.Integers([]int{x.Rows})))
	for i, c := range x.Columns {
		param, data := paramShared+len(s.program.Shared)+i, c.Bytes
		if size := engine.SizeOf(s.Param(param)); len(data) < size { // zeros could make a masked derivative NaN
			data = slices.Repeat(data, size/len(data)+1)[:size]
		}
		err = errors.Join(err, s.Put(param, data))
	}
	if err := errors.Join(err, s.Run()); err != nil {
		return err
	}
	for i, result := range s.results {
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

// scanDirections calls f once for each row of directions, and stacks the listed results. The arguments are fixed, followed
// by spread of that row. What depends only on fixed is computed once.
func scanDirections(f *tensor.Func, results, fixed []tensor.Value, directions tensor.Value, spread func(tensor.Value) []tensor.Value) []tensor.Value {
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

// hessianColumns returns the products of a Hessian with the indicator vectors of the colours 0 to count − 1, f[count, P].
// jvp is the derivative of a program with the arguments args, of which the last result is a gradient.
func hessianColumns(jvp *tensor.Func, args []tensor.Value, colours []int, count int) tensor.Value {
	last := jvp.Body.Results[len(jvp.Out)-1:]
	return scanDirections(jvp, last, args, tensor.Iota(tensor.I32, 0, count), func(colour tensor.Value) []tensor.Value {
		return []tensor.Value{colour.Eq(tensor.Lift(vec.Integers(colours))).Convert(args[paramValues].DType())}
	})[0]
}

// coloursOf gives each of the listed values among n its index in the list, and all others the length of the list.
func coloursOf(n int, listed []int) []int {
	out := slices.Repeat([]int{len(listed)}, n)
	for k, i := range listed {
		out[i] = k
	}
	return out
}
