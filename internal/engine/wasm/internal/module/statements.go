package module

// statement is a piece of code that leaves the stack as it found it.
type statement struct {
	from, to      int // in the code
	reads, writes []int
	accesses      []memoryAccess
	proof         int  // the local whose bounds it proves, -1 for none
	latency       int  // cycles from its start until others can use what it makes
	work          int  // instructions
	fixed         bool // nothing may pass it
}

// memoryAccess is a load or store of at most size bytes, offset bytes behind a local as it stands there.
type memoryAccess struct {
	base, version, offset, size int
	store                       bool
}

// overlaps reports whether two accesses may touch the same bytes.
func (a memoryAccess) overlaps(b memoryAccess) bool {
	if a.base < 0 || a.base != b.base || a.version != b.version {
		return true
	}
	return a.offset < b.offset+b.size && b.offset < a.offset+a.size
}

// covers reports whether whatever overlaps b overlaps a.
func (a memoryAccess) covers(b memoryAccess) bool {
	return a.base >= 0 && a.base == b.base && a.version == b.version && a.offset <= b.offset && b.offset+b.size <= a.offset+a.size
}

// Cycles that an operation takes, of AMD's Zen 3 and Intel's Ice Lake the longer: Fog, "Instruction tables".
const (
	latencyFloat    = 4
	latencyDivide   = 13
	latencySqrt     = 18
	latencyMultiply = 3
	latencyMove     = 3 // between integer and vector registers
	latencyLoad     = 5
	latencyForward  = 8 // from a store to a load of the same bytes
)

// operand is a value on the stack: when it is there, in cycles after the start of the statement, and the local that it is, or -1.
type operand struct{ ready, local int }

// reader splits code into statements.
type reader struct {
	code    []byte
	at      int
	base    int // the local that is always zero
	version []int
	stack   []operand
	cur     statement
	control byte // the instruction that ended the statement's block, 0 for none
	target  int  // of a branch
}

// next reads a statement, or one that goes on through blocks because a value waits on the stack meanwhile.
func (r *reader) next() statement {
	r.cur = statement{from: r.at, proof: -1}
	r.control = 0
	for r.instruction(); len(r.stack) > 0; {
		r.instruction()
	}
	r.cur.to = r.at
	return r.cur
}

func (r *reader) uleb() int {
	for x, shift := 0, 0; ; shift += 7 {
		b := r.code[r.at]
		r.at++
		x |= int(b&0x7f) << shift
		if b < 0x80 {
			return x
		}
	}
}

func (r *reader) push(ready, local int) { r.stack = append(r.stack, operand{ready, local}) }

func (r *reader) pop() operand {
	o := r.stack[len(r.stack)-1]
	r.stack = r.stack[:len(r.stack)-1]
	return o
}

// operate replaces n operands by a result.
func (r *reader) operate(n, latency int) {
	t := 0
	for range n {
		t = max(t, r.pop().ready)
	}
	r.push(t+latency, -1)
	r.cur.work++
}

func (r *reader) access(address operand, offset, size int, store bool) {
	a := memoryAccess{address.local, 0, offset, size, store}
	if a.base >= 0 {
		a.version = r.version[a.base]
	}
	r.cur.accesses = append(r.cur.accesses, a)
	r.cur.work++
}

func (r *reader) load(size int) {
	r.uleb()
	offset := r.uleb()
	p := r.pop()
	r.access(p, offset, size, false)
	if p.local == r.base { // it begins as soon as the processor sees it
		r.push(0, -1)
		return
	}
	r.push(p.ready+latencyLoad, -1)
}

func (r *reader) store(size int) {
	r.uleb()
	offset := r.uleb()
	x, p := r.pop(), r.pop()
	r.access(p, offset, size, true)
	r.cur.latency = max(r.cur.latency, x.ready, p.ready)
}

func (r *reader) assign(x int, keep bool) {
	o := r.pop()
	r.cur.writes = append(r.cur.writes, x)
	r.cur.latency = max(r.cur.latency, o.ready)
	r.cur.fixed = r.cur.fixed || x == r.base
	r.version[x]++
	if keep {
		r.push(o.ready, x)
	}
}

// drop takes a value from the stack. One that was only loaded proves the bounds of its address.
func (r *reader) drop() {
	r.pop()
	if c := &r.cur; len(c.accesses) == 1 && len(c.reads) == 1 && len(c.writes) == 0 {
		c.proof, c.accesses = c.reads[0], nil
	}
}

// instruction reads an instruction, of those that the emitter writes.
func (r *reader) instruction() {
	op := r.code[r.at]
	r.at++
	switch {
	case op < 0x1a:
		r.branch(op)
	case op == 0x1a:
		r.drop()
	case op == 0x1b:
		r.operate(3, 2)
	case op == 0x20:
		x := r.uleb()
		r.cur.reads = append(r.cur.reads, x)
		r.push(0, x)
	case op <= 0x22:
		r.assign(r.uleb(), op == 0x22)
	case op < opI32Store:
		r.load(8)
	case op < 0x41:
		r.store(8)
	case op <= 0x42:
		r.uleb() // a signed number ends where an unsigned one does
		r.push(0, -1)
	case op == 0x43:
		r.at += 4
		r.push(0, -1)
	case op < 0xc0:
		r.operate(scalarOperation(op))
	case op == 0xfc && r.code[r.at] < bulkCopy:
		r.at++
		r.operate(1, latencyMove+latencyFloat)
	case op == 0xfc:
		r.at += map[int]int{bulkCopy: 2, bulkFill: 1}[r.uleb()]
		r.stack = r.stack[:len(r.stack)-3]
		r.cur.fixed = true
	default:
		r.vector(r.uleb())
	}
}

// branch reads an instruction that begins or ends a block, or a call of machine code.
func (r *reader) branch(op byte) {
	r.cur.fixed = true
	switch op {
	case 0x10:
		r.uleb()
		r.stack = r.stack[:len(r.stack)-CallOperands]
		return
	case 0x02, 0x03, 0x04:
		r.at++
	case 0x0c, 0x0d:
		r.target = r.uleb()
	}
	if op == 0x04 || op == 0x0d {
		r.pop()
	}
	r.control = op
}

// scalarOperation returns the number of operands of an instruction without immediates, and its latency.
func scalarOperation(op byte) (operands, latency int) {
	switch {
	case op == opI32Eqz, op == opI64Eqz, op >= 0x67 && op <= opI32Popcnt, op >= 0x79 && op <= opI64Popcnt:
		return 1, 1
	case op < opF32Eq:
		return 2, 1
	case op < 0x67: // comparisons of floats
		return 2, latencyFloat
	case op == opI32Mul, op == opI64Mul:
		return 2, latencyMultiply
	case op >= opI32DivS && op <= opI32RemU, op >= opI64DivS && op <= opI64RemU:
		return 2, latencyDivide
	case op < opF32Abs:
		return 2, 1
	}
	if op < opF64Abs {
		op += f32Distance
	}
	switch {
	case op == opF64Abs, op == opF64Neg:
		return 1, 1
	case op == opF64Sqrt:
		return 1, latencySqrt
	case op < opF64Sqrt: // roundings
		return 1, 2 * latencyFloat
	case op == opF64Div:
		return 2, latencyDivide
	case op <= opF64Copysgn:
		return 2, latencyFloat
	case op == opI32WrapI64, op == opI64ExtI32S, op == opI64ExtI32U:
		return 1, 1
	case op < opI32ReintF:
		return 1, latencyMove + latencyFloat
	}
	return 1, latencyMove
}

// vector reads the rest of a vector instruction.
func (r *reader) vector(op int) {
	switch {
	case op < vStore, op == vLoad64Zero:
		r.load(16)
	case op == vStore:
		r.store(16)
	case op == vConst:
		r.at += 16
		r.push(0, -1)
	case op == vShuffle:
		r.at += 16
		r.operate(2, 1)
	case op <= vF64Splat:
		r.operate(1, latencyMove)
	case op <= vF64Replace:
		r.at++
		switch op {
		case 0x17, 0x1a, vI32Replace, 0x1e, vF32Replace, vF64Replace:
			r.operate(2, 1)
		default:
			r.operate(1, latencyMove)
		}
	default:
		r.operate(vectorOperation(op))
	}
}

// vectorOperation returns the number of operands of a vector instruction without immediates, and its latency.
func vectorOperation(op int) (operands, latency int) {
	switch op {
	case vNot, vI32Abs, vI32Neg, vI64Neg, vF32Abs, vF32Neg, vF64Abs, vF64Neg:
		return 1, 1
	case vF32Ceil, vF32Floor, vF32Trunc, vF32Nearest, vF64Ceil, vF64Floor, vF64Trunc, vF64Nearest:
		return 1, 2 * latencyFloat
	case vF32Sqrt, vF64Sqrt:
		return 1, latencySqrt
	case vF32Div, vF64Div:
		return 2, latencyDivide
	}
	if op > vF32Abs {
		return 2, latencyFloat
	}
	return 2, 1
}
