// Package schedule decides what the code of a program has to follow: which operations are computed together, in which order, and where
// everything lies in memory. It writes no code.
package schedule

import (
	"runtime"
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// Kind says how an item of a region is written.
type Kind uint8

// Kinds of items.
const (
	Loop     Kind = iota // a fused loop over one domain: elementwise instructions and reductions
	Template             // one instruction with a template of its own: dot, cholesky, concat, row update, …
	While
	Cond
	Pipeline // loops and templates over the same rows, run block by block
	Map      // independent iterations, which the host runs: see maps.go
)

// Item is a step of a region. Items run in order; scalars that become available after item i run right after it.
type Item struct {
	Kind    Kind
	Nodes   []*tensor.Node
	Domain  []int // of a loop: the shape without axes of length one
	Lanes   int   // of a loop: elements that an instruction computes, 2 of 64 bits, 4 of 32 bits, or 1
	Regions []*Region
	After   []*tensor.Node // scalar instructions, in dependency order

	Program *MapProgram // of a map

	Stages []*Item // of a pipeline
	Parts  []*Item // independent pipelines that may run concurrently; Stages has those of all
	Rows   int     // of a pipeline
	Heavy  bool    // a pipeline that can be suspended
	ID     int     // its number
	IDs    []int   // numbers of the heavy pipelines in it
}

// Region is the schedule of a region.
type Region struct {
	*tensor.Region
	First []*tensor.Node // scalar instructions before the first item
	Items []*Item

	Suspends bool // a heavy pipeline is inside
}

// Plan is what is decided of a Func: what is computed together, in which order, and where it lies in memory.
type Plan struct {
	Func    *tensor.Func // as it is written: some matrices may have wider rows
	Root    *Region
	Heavy   int    // number of heavy pipelines
	In, Out []Slot // of parameters and results
	Top     int    // end of the arrays in memory
	Options Options
	// Steps counts the look-ups and comparisons of planning, which must stay about linear in the size of the program.
	Steps int

	views  byNode[View]
	used   byNode[bool]
	where  byNode[*Item]         // the loop or template that computes an instruction
	solid  map[tensor.Value]bool // views that are copied into memory of their own
	backed map[tensor.Value]bool // scalars that have a place in memory because their region can be suspended
	short  map[tensor.Value]bool // arrays of which memory has a block of rows
	unused map[tensor.Value]bool // parameters that nothing reads, and results that stay with a pair of maps
	words  map[*tensor.Node]bool // whether integers and truth values belong to F32s
	looked int                   // instructions examined in the search for stages of pipelines
	live   *liveness
	places *placement
}

// Options are what a plan depends on beside the Func.
type Options struct {
	Donated     map[int]int                             // parameters that a run changes, and the results that they become
	Vector      func(op tensor.Op, d tensor.DType) bool // whether there is an instruction for vectors with elements of d
	MachineCode bool                                    // long loops can become machine code
	Threads     int                                     // that may be busy with independent pipelines; one if 0
	Lowered     bool                                    // the Func comes from a MapProgram
	Limits      Limits
}

// Limits say from where on something is worth its bookkeeping.
type Limits struct {
	Rows  int // of a pipeline
	Heavy int // work, in operations on one element, from which on a pipeline can be suspended between blocks: some 100 µs
	Long  int // the same from which on loops are worth a call of machine code: some microseconds
	Brief int // the same of a loop that machine code of the module can call by itself, which takes some nanoseconds
	Chain int // instructions of a loop that is split
	Block int // instructions of a block that are put in order: AMD's Zen 3 sees 256 ahead, and orders shorter ones by itself
	Body  int // instructions of a loop that keeps nothing from outside in registers
	// Matrix is the rows of a matrix whose factorisation, or its adjoint, is worth a call of machine code; a triangular system needs twice as many,
	// and a product as much work as one of two such matrices.
	Matrix int
	// Part is the work of a pipeline that is worth waking another thread for: some 100 µs.
	Part int
	// Overhead is the least ratio of a map's work to that of its calls and of copying what it captures.
	Overhead int
	// Large is the number of rows from which indices are clamped when they are put, and the items that a pipeline
	// displaces may form pipelines too.
	Large int
	// Tall is the number of rows from which loops of words and packed arrays have machine code of their own. It is
	// below the blocks of rows in which tables are read, and above the arrays of small models.
	Tall int
	// Cached is the number of elements up to which the arrays between two loops stay in a core's cache without a pipeline.
	Cached int
	// Packed is the number of buffers that are placed by first fit, whose cost is quadratic.
	Packed int
	// Search is the number of instructions that the search for stages of pipelines examines, in about 0.1 s, before it
	// confines itself to nearby items.
	Search int
	// Pending is the number of memory accesses that each new one is compared with when a block is put in order.
	Pending int
	// Code is the size in bytes of WebAssembly above which its translation to machine code saves memory, by working on
	// blocks of about Straight instructions.
	Code, Straight int
}

// Usual are the limits of all programs but those of tests.
var Usual = Limits{Rows: 64, Heavy: 300_000, Long: 6000, Brief: 250, Chain: 60, Block: 250, Body: 100, Matrix: 20,
	Part: 500_000, Overhead: 8, Large: 4096, Tall: 1024, Cached: 1 << 15, Packed: 2048, Search: 1 << 19, Pending: 512, Code: 4 << 20, Straight: 4096}

// Slot is where a parameter or result lies in memory.
type Slot struct {
	Addr, Size int
	Row, Width int  // of a matrix whose rows begin further apart than they are long: both in bytes
	Below      int  // of I32 indices that must be clamped to 0 … Below-1 when they are put; otherwise 0
	Unused     bool // a parameter that the program never reads, and that has no memory
}

// firstAddress is that of the arrays: what lies before is for calls and pauses.
const firstAddress = 64

// New returns the plan of f.
func New(f *tensor.Func, o Options) (*Plan, error) {
	f, err := prepare(f, o)
	if err != nil {
		return nil, err
	}
	f, below, err := clamped(f, o)
	if err != nil {
		return nil, err
	}
	runtime.Gosched() // programs compile on all cores at once, and Go itself takes a core away only after 10 to 20 ms
	p := &Plan{Func: f, Options: o, views: make(byNode[View], f.IDs()), used: make(byNode[bool], f.IDs()), where: make(byNode[*Item], f.IDs()), solid: map[tensor.Value]bool{}, backed: map[tensor.Value]bool{}, short: map[tensor.Value]bool{}, words: map[*tensor.Node]bool{}}
	if o.MachineCode {
		if p.Func, err = padded(f, o.Donated); err != nil {
			return nil, err
		}
	}
	body := p.Func.Body
	p.markUsed(body)
	p.markUnusedParams()
	for n := -1; n < len(p.solid); { // what becomes solid changes the views built on it, which may have to follow
		n = len(p.solid)
		p.chooseSolid(body)
		clear(p.views)
	}
	p.Root = p.schedule(body)
	if err := p.planMaps(p.Root); err != nil {
		return nil, err
	}
	if o.MachineCode {
		p.split(p.Root)
	}
	p.pipelines(p.Root)
	if o.Threads > 1 {
		p.concurrent(p.Root)
	}
	p.sink(p.Root)
	p.markHeavy(p.Root)
	p.markBacked(p.Root)
	p.shorten()
	p.live = newLiveness(p, o.Donated)
	p.places = newPlacement(p.live)
	p.Top = p.places.top
	p.slots(f, below)
	return p, nil
}

func (p *Plan) markUnusedParams() {
	p.unused = map[tensor.Value]bool{}
	for i, v := range p.Func.Body.Params {
		if _, donated := p.Options.Donated[i]; !donated && !p.used.of(v.Node()) {
			p.unused[v] = true
		}
	}
}

// slots notes where parameters and results lie; f has the parameters as they come.
func (p *Plan) slots(f *tensor.Func, below map[int]int) {
	for i, v := range p.Func.Body.Params {
		at := Slot{Addr: p.places.addr(p.live.ids[v]), Size: v.Size() * v.DType().Size(), Below: below[i], Unused: p.unused[v]}
		if come := f.Body.Params[i]; v.Size() > come.Size() {
			at.Row, at.Width = 8*v.Shape()[1], 8*come.Shape()[1]
		}
		p.In = append(p.In, at)
	}
	for i, v := range p.Func.Body.Results {
		p.Out = append(p.Out, Slot{Addr: p.places.addr(p.live.outs[i]), Size: v.Size() * v.DType().Size()})
	}
}

// Addresses returns the addresses of Values that have them.
func (p *Plan) Addresses(vs []tensor.Value) []int {
	out := make([]int, len(vs))
	for i, v := range vs {
		out[i], _ = p.Address(v)
	}
	return out
}

// Address returns where v lies in memory, and false if it has no place there.
func (p *Plan) Address(v tensor.Value) (int, bool) {
	id, ok := p.live.ids[v]
	if !ok {
		return 0, false
	}
	return p.places.addr(id), true
}

// InBlocks reports whether memory has room for a block of v's rows alone.
func (p *Plan) InBlocks(v tensor.Value) bool { return p.short[v] }

// markUsed walks a region backward from its results.
func (p *Plan) markUsed(r *tensor.Region) {
	for _, v := range r.Results {
		*p.used.at(v.Node()) = true
	}
	for _, n := range slices.Backward(r.Nodes) {
		if !p.used.of(n) {
			continue
		}
		for _, v := range n.In {
			*p.used.at(v.Node()) = true
		}
		for _, sub := range n.Regions {
			p.markUsed(sub)
		}
	}
}

// IsScalar reports whether v has one element.
func IsScalar(v tensor.Value) bool { return v.Size() == 1 }

// IsView reports whether n only renames elements of its operand.
func IsView(op tensor.Op) bool {
	switch op {
	case tensor.OpBroadcast, tensor.OpReshape, tensor.OpTranspose, tensor.OpSlice, tensor.OpReverse, tensor.OpDynamicSlice:
		return true
	}
	return false
}

// isLoopOp reports whether an instruction with an array result is computed inside a fused loop, element by element.
func isLoopOp(op tensor.Op) bool {
	return op.IsElementwise() || op == tensor.OpTake
}

// isFusedReduction reports whether a reduction is an accumulation inside a loop over its operand.
func isFusedReduction(n *tensor.Node) bool {
	return n.Op.IsReduction() && n.Op != tensor.OpArgMin && n.Op != tensor.OpArgMax
}

// chooseSolid decides which views are copied: those a region returns or a control instruction starts from, unless they
// are plain blocks of memory, and dynamic slices whose source is updated before their last use.
func (p *Plan) chooseSolid(r *tensor.Region) {
	p.solidUnlessBlock(r.Results)
	updates := newUpdateIndex(p, r)
	for i, n := range r.Nodes {
		if !p.used.of(n) {
			continue
		}
		switch n.Op {
		case tensor.OpScan:
			p.solidUnlessBlock(MapOperands(n))
			continue // its body has a plan of its own
		case tensor.OpWhile:
			p.solidUnlessBlock(n.In)
		case tensor.OpDynamicSlice, tensor.OpSlice:
			if v := n.Results()[0]; (n.Op == tensor.OpDynamicSlice || IsScalar(v)) && updates.clobbers(i) {
				p.solid[v] = true
			}
		case tensor.OpReshape:
			x := p.View(n.In[0])
			if _, ok := reshapeStrides(n.In[0].Shape(), x.Strides, n.Shape); !ok {
				p.solid[n.Results()[0]] = true
				p.solidOperand(n.In[0])
			}
		case tensor.OpCholesky, tensor.OpCholeskyVJP, tensor.OpTriangularSolve, tensor.OpSort, tensor.OpArgsort, tensor.OpCumsum, tensor.OpArgMin, tensor.OpArgMax:
			for _, v := range n.In {
				p.solidOperand(v)
			}
		case tensor.OpDynamicUpdate, tensor.OpScatterAdd, tensor.OpScatter:
			p.solidOperand(n.In[0])
		case tensor.OpTake:
			if p.looksUpLanes(n) && p.View(n.In[0]).Strides[1] > 1 {
				p.solidOperand(n.In[0])
			}
		case tensor.OpDot:
			for i, v := range n.In { // a vector that is read once for each row of a matrix
				if v.Rank() == 1 && n.In[1-i].Size() > v.Size() {
					p.solidOperand(v)
				}
			}
		case tensor.OpReduceSum:
			if standalone(n) {
				p.solidOperand(n.In[0])
			}
		}
		for _, sub := range n.Regions {
			p.chooseSolid(sub)
		}
	}
}

func (p *Plan) solidUnlessBlock(vs []tensor.Value) {
	for _, v := range vs {
		if IsScalar(v) || !IsView(v.Node().Op) {
			continue
		}
		w := p.View(v)
		if len(w.Dyn) > 0 || !w.dense(v.Shape()) || IsScalar(w.Root) {
			p.solid[v] = true
		}
	}
}

// solidOperand makes the operand of a template that wants row-major memory such.
func (p *Plan) solidOperand(v tensor.Value) {
	if IsView(v.Node().Op) && !IsScalar(v) {
		if w := p.View(v); len(w.Dyn) > 0 || !w.dense(v.Shape()) || IsScalar(w.Root) {
			p.solid[v] = true
		}
	}
}
