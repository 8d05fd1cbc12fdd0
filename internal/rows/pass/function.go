package pass

// This file compiles the sum over a shard's rows, and runs it.

import (
	"errors"
	"sync"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// variant says which of a program's executables sums a shard.
type variant struct {
	order Order
	lanes int
	short bool // the shard has fewer rows than the program's height
}

// compiler makes the executables of a program on demand. It is safe for concurrent use.
type compiler struct {
	engine     engine.Engine
	program    *Program
	density    *tensor.Func // Program.Density, with the derived columns before the table's
	longLeaves bool

	mu          sync.Mutex // guards the fields below
	traced      map[variant]*tensor.Func
	lanes       map[Order]int
	executables map[variant]*executable
}

func newCompiler(eng engine.Engine, p *Program, density *tensor.Func, longLeaves bool) *compiler {
	return &compiler{
		engine: eng, program: p, density: density, longLeaves: longLeaves,
		traced: map[variant]*tensor.Func{}, lanes: map[Order]int{}, executables: map[variant]*executable{},
	}
}

// trace returns the program of one position. The caller holds mu.
func (c *compiler) trace(order Order, short bool) (*tensor.Func, error) {
	key := variant{order: order, lanes: 1, short: short}
	if f := c.traced[key]; f != nil {
		return f, nil
	}
	f, err := forShards(c.density, c.program.Height(), short)
	if err != nil {
		return nil, err
	}
	if f, err = traceOrder(f, order); err != nil {
		return nil, err
	}
	if f, err = inPieces(f); err != nil {
		return nil, err
	}
	c.traced[key] = f
	return f, nil
}

// mostLanes returns the size of an order's largest group of positions.
func (c *compiler) mostLanes(order Order) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.lanes[order] == 0 {
		f, err := c.trace(order, false)
		if err != nil {
			return 0, err
		}
		c.lanes[order] = mostLanes(c.engine, f)
	}
	return c.lanes[order], nil
}

// executable returns a variant, and compiles it on first use.
func (c *compiler) executable(v variant) (*executable, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if f := c.executables[v]; f != nil {
		return f, nil
	}
	f, err := c.trace(v.order, v.short)
	if err != nil {
		return nil, err
	}
	out := &executable{program: c.program, firstTotal: len(f.In), sumFloat: v.order.sumFloat()}
	options := engine.Options{Seldom: c.program.Often == Value && v.order != Value}
	// A short shard is the table's last, and has another executable.
	out.accumulates = c.longLeaves && v.order != Value && !v.short && f.Float == out.sumFloat
	if out.accumulates {
		if f, err = accumulating(f); err != nil {
			return nil, err
		}
		for i := range f.Out {
			options.Donate = append(options.Donate, engine.Donation{In: out.firstTotal + i, Out: i})
		}
	}
	if f, err = inLanes(f, v.lanes, out.firstTotal); err != nil {
		return nil, err
	}
	if out.exe, err = c.engine.Compile(f, options); err != nil {
		return nil, err
	}
	out.in, out.out = f.In, f.Out
	for _, p := range f.Out {
		out.largest = max(out.largest, engine.SizeOf(p))
	}
	c.executables[v] = out
	return out, nil
}

// close frees the executables. Their sessions must be closed first.
func (c *compiler) close() (err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for v, f := range c.executables {
		err = errors.Join(err, f.exe.Close())
		delete(c.executables, v)
	}
	return err
}

// executable is a compiled variant. It is safe for concurrent use.
type executable struct {
	program *Program
	exe     engine.Executable
	in, out []tensor.Param // the results, one after another, are the sums of a group
	largest int            // the bytes of the largest result

	accumulates bool // each run adds to the results, which are also the parameters from firstTotal on
	firstTotal  int
	sumFloat    tensor.DType
}

// inputBytes returns the size of a session's parameters.
func (f *executable) inputBytes() (n int64) {
	for _, param := range f.in {
		n += int64(engine.SizeOf(param))
	}
	return n
}

// sessionBytes returns the size of a session, with its temporaries if the engine knows them.
func (f *executable) sessionBytes() int64 {
	if sized, ok := f.exe.(engine.Sized); ok {
		return max(f.inputBytes(), sized.SessionBytes())
	}
	return f.inputBytes()
}

// session holds a shard and a group of positions. It is not safe for concurrent use.
type session struct {
	f       *executable
	session engine.Session
	shard   int    // -1 for none
	group   []byte // compared by address; groups never change
	zeros   []byte // never written, so that the system needs no memory for them
	buffer  []byte // for an engine that can't show its results in place
}

// newSession returns a session without rows.
func (f *executable) newSession() (*session, error) {
	s, err := f.exe.NewSession()
	if err != nil {
		return nil, err
	}
	for i, c := range f.program.Shared {
		if err := s.Put(paramData+i, c.Bytes); err != nil {
			return nil, errors.Join(err, s.Close())
		}
	}
	out := &session{f: f, session: s, shard: -1}
	if f.accumulates {
		out.zeros = make([]byte, f.largest)
	}
	if _, ok := s.(engine.Viewer); !ok {
		out.buffer = make([]byte, f.largest)
	}
	return out, nil
}

func (s *session) close() error { return s.session.Close() }

// load replaces the session's shard.
func (s *session) load(x *loadedShard) error {
	s.shard = -1
	err := s.session.Put(paramRows, engine.Bytes(&tensor.Array{DType: tensor.I32, Bits: []uint64{uint64(x.rows)}}))
	first := paramData + len(s.f.program.Shared)
	for i, b := range x.columns {
		err = errors.Join(err, s.session.Put(first+i, b))
	}
	if err == nil {
		s.shard = x.index
	}
	return err
}

// run sums the shard's rows at a group of positions.
func (s *session) run(group []byte) error {
	if s.group == nil || &s.group[0] != &group[0] {
		s.group = nil
		if err := s.session.Put(paramValues, group); err != nil {
			return err
		}
		s.group = group
	}
	return s.session.Run()
}

// clearTotals begins a leaf in an executable that accumulates.
func (s *session) clearTotals() (err error) {
	for i, p := range s.f.out {
		err = errors.Join(err, s.session.Put(s.f.firstTotal+i, s.zeros[:engine.SizeOf(p)]))
	}
	return err
}

// results passes the results to copyFloats or addFloats, each with its part of sums.
func (s *session) results(sums []byte, move func(dst []byte, to tensor.DType, src []byte, from tensor.DType)) error {
	for i, p := range s.f.out {
		b, err := engine.Look(s.session, i, s.buffer[:min(len(s.buffer), engine.SizeOf(p))])
		if err != nil {
			return err
		}
		move(sums, s.f.sumFloat, b, p.DType)
		sums = sums[tensor.NumElements(p.Shape)*s.f.sumFloat.Size():]
	}
	return nil
}
