package pass

// This file traces and compiles the programs that fill a block on a device, and sum it.

import (
	"errors"
	"slices"
	"sync"

	"github.com/drey-sampler/drey/internal/compiler/reduce"
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/internal/system/memo"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// blockPrograms makes programs on demand. A block has its exact height, so no row is masked, and a table has at most two
// heights. It is safe for concurrent use.
type blockPrograms struct {
	engine  engine.Engine
	program *Program

	traced  func(blockVariant) (*tensor.Func, error)
	summing func(blockVariant) (*blockExecutable, error)
	filling func(blockFill) (engine.Executable, error)

	ahead sync.WaitGroup // see compileAhead

	mu       sync.Mutex // guards the field below
	compiled []engine.Executable
}

// blockVariant says which program sums a block.
type blockVariant struct {
	order       Order
	rows, lanes int
}

// blockExecutable is a compiled blockVariant.
type blockExecutable struct {
	engine.Executable
	out []tensor.Param // one after another, they are the sums of a group
}

// blockFill says which program fills a block.
type blockFill struct{ rows, pieceRows int }

func newBlockPrograms(eng engine.Engine, p *Program) *blockPrograms {
	c := &blockPrograms{engine: eng, program: p}
	c.traced = memo.Func(c.traceSum)
	c.summing = memo.Func(c.compileSum)
	c.filling = memo.Func(c.compileFill)
	return c
}

// trace returns (values, shared…, columns…) → the parts of a Sum that an order has, for one position.
func (c *blockPrograms) trace(order Order, rows int) (*tensor.Func, error) {
	return c.traced(blockVariant{order: order, rows: rows})
}

func (c *blockPrograms) traceSum(v blockVariant) (*tensor.Func, error) {
	density, err := reduce.AtHeight(c.program.AnyRows, len(c.program.Columns), v.rows)
	if err != nil {
		return nil, err
	}
	return traceOrder(density, v.order)
}

// arrays describes the shared data and the columns of a block.
func (c *blockPrograms) arrays(rows int) []tensor.Param {
	out := slices.Clone(c.program.AnyRows.In[paramValues+1:])
	for i := len(c.program.Shared); i < len(out); i++ {
		out[i].Shape = append([]int{rows}, out[i].Shape[1:]...)
	}
	return out
}

func (c *blockPrograms) compileSum(v blockVariant) (*blockExecutable, error) {
	f, err := c.trace(v.order, v.rows)
	if err != nil {
		return nil, err
	}
	if f, err = inLanes(f, v.lanes, len(f.In)); err != nil {
		return nil, err
	}
	x, err := c.compile(f, engine.Options{Fixed: Range{From: paramValues + 1, Until: len(f.In)}.List()})
	return &blockExecutable{Executable: x, out: f.Out}, err
}

// compileFill compiles (arrays…, first i32[], a piece of each column…) → arrays, which writes the pieces in place from the
// row first on. If one piece has all rows, the program takes only the arrays, and its session just owns them.
func (c *blockPrograms) compileFill(v blockFill) (engine.Executable, error) {
	arrays, shared := c.arrays(v.rows), len(c.program.Shared)
	var pieces []tensor.Param
	if v.pieceRows < v.rows {
		pieces = c.arrays(v.pieceRows)[shared:]
	}
	in := slices.Concat(arrays, []tensor.Param{{Name: "first", DType: tensor.I32}}, pieces)
	f, err := tensor.Trace("fill_block", c.program.AnyRows.Float, in, func(args []tensor.Value) []tensor.Value {
		out, first := slices.Clone(args[:len(arrays)]), args[len(arrays)]
		for i, piece := range args[len(arrays)+1:] {
			start := slices.Repeat([]any{0}, piece.Rank())
			start[0] = first
			out[shared+i] = out[shared+i].DynamicUpdate(piece, start...)
		}
		return out
	})
	if err != nil {
		return nil, err
	}
	var options engine.Options
	for i := range arrays {
		options.Donate = append(options.Donate, engine.Donation{In: i, Out: i})
	}
	return c.compile(f, options)
}

func (c *blockPrograms) compile(f *tensor.Func, options engine.Options) (engine.Executable, error) {
	x, err := c.engine.Compile(f, options)
	if err == nil {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.compiled = append(c.compiled, x)
	}
	return x, err
}

// compileAhead compiles a variant on another goroutine.
func (c *blockPrograms) compileAhead(v blockVariant) {
	c.ahead.Go(func() {
		_ = concurrent.Guard(func() error { // whoever needs the program gets its error
			_, err := c.summing(v)
			return err
		})
	})
}

// close frees the executables. Their sessions must be closed first.
func (c *blockPrograms) close() (err error) {
	c.ahead.Wait()
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, x := range c.compiled {
		err = errors.Join(err, x.Close())
	}
	c.compiled = nil
	return err
}
