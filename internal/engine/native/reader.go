package native

import (
	"encoding/binary"
	"slices"
)

// entry is what lies on WebAssembly's stack: loads and comparisons wait there for the instruction that takes them.
type entry struct {
	operand
	test *test
}

// test is a comparison.
type test struct {
	op   int
	not  bool
	x, y operand
}

// block is code that is entered at its beginning and left at its end.
type block struct {
	code      []instruction // see machine.instructions
	packed    []byte        // replaces code in a long function
	jump      int           // the label that the last instruction may jump to, -1 for none
	falls     bool          // into the next block
	entries   int           // how many ways lead here
	loop      int           // the last block that goes back to this one, -1 for none
	innermost bool
	liveIn    *set
	liveOut   *set

	at     int     // in the machine code, -1 before it is written
	states []state // at the ends of the ways here
	home   *state  // of a loop: what its turns begin with
}

// scope is a block, loop or branch of WebAssembly that is open.
type scope struct {
	label, other int // where a branch to it goes; where a condition that fails goes, -1 for nowhere
	loop         bool
}

// reader turns WebAssembly into blocks of instructions.
type reader struct {
	f      *Function
	at     int
	types  []byte
	stack  []entry
	blocks []*block
	labels []int // blocks
	used   []bool
	scopes []scope
	packed []byte // a buffer for endBlock
}

func (r *reader) cur() *block { return r.blocks[len(r.blocks)-1] }

func (r *reader) emit(i instruction) {
	b := r.cur()
	b.code = append(b.code, i)
}

// begin starts a block, into which the one before falls or not.
func (r *reader) begin(falls bool) {
	b := &block{jump: -1, loop: -1, at: -1}
	if len(r.blocks) > 0 {
		b.code = r.endBlock(falls)
	}
	r.blocks = append(r.blocks, b)
}

func (r *reader) newLabel() int {
	r.labels, r.used = append(r.labels, -1), append(r.used, false)
	return len(r.labels) - 1
}

func (r *reader) newValue(t byte) value {
	r.types = append(r.types, t)
	return value(len(r.types) - 1)
}

func (r *reader) uleb() int {
	for x, shift := 0, 0; ; shift += 7 {
		b := r.f.Code[r.at]
		r.at++
		x |= int(b&0x7f) << shift
		if b < 0x80 {
			return x
		}
	}
}

func (r *reader) sleb() int64 {
	for x, shift := int64(0), 0; ; {
		b := r.f.Code[r.at]
		r.at++
		x |= int64(b&0x7f) << shift
		if shift += 7; b < 0x80 {
			if b&0x40 != 0 && shift < 64 {
				x |= -1 << shift
			}
			return x
		}
	}
}

func (r *reader) pop() entry {
	e := r.stack[len(r.stack)-1]
	r.stack = r.stack[:len(r.stack)-1]
	return e
}

func (r *reader) push(o operand) { r.stack = append(r.stack, entry{operand: o}) }

func of(v value) operand { return operand{kind: inRegister, v: v} }

func (r *reader) typeOf(o operand) byte {
	switch o.kind {
	case inMemory:
		return loaded(int(o.load))
	case isNumber:
		return byte(o.load)
	}
	return r.types[o.v]
}

// number32 is a number of type i32.
func number32(n int64) operand { return operand{kind: isNumber, load: typeI32, n: n} }

// result writes an instruction and pushes what it computes.
func (r *reader) result(t byte, i instruction) {
	i.dst = r.newValue(t)
	r.emit(i)
	r.push(of(i.dst))
}

// register returns an entry in a register.
func (r *reader) register(e entry) operand {
	switch {
	case e.test != nil:
		v := r.newValue(typeI32)
		r.emit(instruction{op: opTruth, dst: v, test: e.test.op, not: e.test.not, in: [4]operand{2: e.test.x, 3: e.test.y}})
		return of(v)
	case e.kind == inRegister:
		return e.operand
	}
	v := r.newValue(r.typeOf(e.operand))
	r.emit(instruction{op: opMove, dst: v, in: [4]operand{e.operand}})
	return of(v)
}

// settle computes the entries that fit now, for they read what is going to change.
func (r *reader) settle(fits func(o operand) bool) {
	for i := range r.stack {
		e := &r.stack[i]
		if e.test != nil && (fits(e.test.x) || fits(e.test.y)) || e.test == nil && fits(e.operand) {
			o := r.register(*e)
			if e.test == nil && e.kind == inRegister {
				v := r.newValue(r.types[e.v])
				r.emit(instruction{op: opMove, dst: v, in: [4]operand{e.operand}})
				o = of(v)
			}
			*e = entry{operand: o}
		}
	}
}

func reads(o operand) bool { return o.kind == inMemory }

// change settles what an assignment to v would change.
func (r *reader) change(v value) {
	r.settle(func(o operand) bool { return (o.kind == inRegister || o.kind == inMemory) && o.v == v })
}

// assign writes local v = the top of the stack.
func (r *reader) assign(v value) {
	e := r.pop()
	if int(v) == r.f.Zero {
		return
	}
	before := len(r.cur().code)
	r.change(v)
	b := r.cur()
	if n := len(b.code); e.kind == inRegister && e.test == nil && int(e.v) >= len(r.f.Locals) && n > 0 && n == before && b.code[n-1].dst == e.v {
		b.code[n-1].dst = v
		return
	}
	if e.test != nil {
		r.emit(instruction{op: opTruth, dst: v, test: e.test.op, not: e.test.not, in: [4]operand{2: e.test.x, 3: e.test.y}})
		return
	}
	if e.kind != inRegister || e.v != v {
		r.emit(instruction{op: opMove, dst: v, in: [4]operand{e.operand}})
	}
}

// condition returns what the top of the stack decides.
func (r *reader) condition() test {
	e := r.pop()
	if e.test != nil {
		return *e.test
	}
	return test{op: opI32Ne, x: r.register(e), y: number32(0)}
}

// read reads the function.
func (r *reader) read() {
	r.begin(false)
	r.scopes = append(r.scopes, scope{r.newLabel(), -1, false})
	for r.at < len(r.f.Code) {
		if r.f.MaxBlock > 0 && len(r.stack) == 0 && len(r.cur().code) >= r.f.MaxBlock {
			r.begin(true)
		}
		op := int(r.f.Code[r.at])
		r.at++
		switch {
		case op < 0x1a:
			r.control(op)
		case op < 0x23:
			r.local(op)
		case op < 0x40:
			r.access(op)
		case op < 0x45:
			r.number(op)
		case op < 0xc0:
			r.scalar(op)
		case op == 0xfc:
			r.bulk(r.uleb())
		case op == 0xfd:
			r.vector(r.uleb())
		default:
			unsupported("instruction %#x", op)
		}
	}
	r.land(r.scopes[0].label)
	r.emit(instruction{op: opReturn, dst: noValue})
	r.endBlock(false)
}

func (r *reader) local(op int) {
	switch op {
	case 0x1a:
		r.pop() // a load that nobody waits for proves bounds, which hold
	case 0x1b:
		r.selection()
	case 0x20:
		v := value(r.uleb())
		if int(v) == r.f.Zero {
			r.push(number32(0))
			return
		}
		r.push(of(v))
	case 0x21, 0x22:
		v := value(r.uleb())
		r.assign(v)
		if op == 0x22 {
			r.push(of(v))
		}
	default:
		unsupported("instruction %#x", op)
	}
}

func (r *reader) selection() {
	t := r.condition()
	y, x := r.pop(), r.pop()
	b := r.register(y)
	a := x.operand
	if x.test != nil || x.kind == isNumber || x.kind == inMemory && !whole(int(x.load)) {
		a = r.register(x)
	}
	r.result(r.types[b.v], instruction{op: opSelect, in: [4]operand{a, b, t.x, t.y}, test: t.op, not: t.not})
}

// address returns the place in memory that an address on the stack and an offset name.
func (r *reader) address(e entry, load, offset int) operand {
	o := operand{kind: inMemory, load: uint16(load), v: noValue, n: int64(offset)}
	if e.kind == isNumber && e.test == nil {
		o.n += int64(uint32(e.n))
	} else {
		o.v = r.register(e).v
	}
	if o.n < 0 || o.n > 1<<31-1<<20 {
		unsupported("memory of more than 2 GiB")
	}
	return o
}

func (r *reader) access(op int) {
	r.uleb()
	offset := r.uleb()
	if op < 0x36 {
		r.push(r.address(r.pop(), op, offset))
		return
	}
	r.store(op, offset)
}

func (r *reader) store(op, offset int) {
	x := r.pop()
	to := r.address(r.pop(), op, offset)
	r.settle(reads)
	if x.kind != isNumber || x.test != nil || int64(int32(x.n)) != x.n {
		x = entry{operand: r.register(x)}
	}
	r.emit(instruction{op: op, dst: noValue, in: [4]operand{to, x.operand}})
}

func (r *reader) number(op int) {
	switch op {
	case 0x41:
		r.push(number32(int64(int32(r.sleb()))))
	case 0x42:
		r.push(operand{kind: isNumber, n: r.sleb(), load: typeI64})
	case 0x43:
		bits := binary.LittleEndian.Uint32(r.f.Code[r.at:])
		r.at += 4
		r.push(operand{kind: inMemory, load: 0x2a, v: noValue, n: int64(r.f.Constant(uint64(bits), 0))})
	default:
		unsupported("instruction %#x", op)
	}
}

func (r *reader) control(op int) {
	switch op {
	case 0x10:
		r.call(r.uleb())
	case 0x02, 0x03, 0x04:
		r.at++ // no results
		r.open(op)
	case 0x05:
		r.jump(r.scopes[len(r.scopes)-1].label)
		r.land(r.scopes[len(r.scopes)-1].other)
		r.scopes[len(r.scopes)-1].other = -1
	case 0x0b:
		r.close()
	case 0x0c:
		r.jump(r.scopes[len(r.scopes)-1-r.uleb()].label)
	case 0x0d:
		r.jumpIf(r.condition(), r.scopes[len(r.scopes)-1-r.uleb()].label)
	case 0x0f:
		r.emit(instruction{op: opReturn, dst: noValue})
		r.begin(false)
	default:
		unsupported("instruction %#x", op)
	}
}

func (r *reader) call(f int) {
	if f != 0 {
		unsupported("a call of function %d", f)
	}
	i := instruction{op: opCall, dst: noValue}
	for k := range i.in {
		e := r.pop()
		if e.kind != isNumber || e.test != nil {
			e = entry{operand: r.register(e)}
		}
		i.in[len(i.in)-1-k] = e.operand
	}
	r.settle(reads)
	r.emit(i)
}

func (r *reader) open(op int) {
	s := scope{r.newLabel(), -1, false}
	r.pause()
	switch op {
	case 0x03:
		r.begin(true)
		s.loop, r.labels[s.label] = true, len(r.blocks)-1
	case 0x04:
		t := r.condition()
		t.not = !t.not
		s.other = r.newLabel()
		r.jumpIf(t, s.other)
	}
	r.scopes = append(r.scopes, s)
}

func (r *reader) close() {
	last := len(r.scopes) - 1
	s := r.scopes[last]
	r.scopes = r.scopes[:last]
	if s.loop {
		return
	}
	r.land(s.label, s.other)
}

// pause settles what waits on the stack and could change where code parts.
func (r *reader) pause() {
	r.settle(func(o operand) bool { return o.kind == inMemory || o.kind == inRegister && int(o.v) < len(r.f.Locals) })
}

func (r *reader) jump(label int) {
	r.pause()
	r.used[label] = true
	r.emit(instruction{op: opJump, dst: noValue, target: label})
	r.begin(false)
}

func (r *reader) jumpIf(t test, label int) {
	r.pause()
	r.used[label] = true
	r.emit(instruction{op: opJumpIf, dst: noValue, target: label, test: t.op, not: t.not, in: [4]operand{2: t.x, 3: t.y}})
	r.begin(true)
}

// land is where jumps to labels arrive, if there are any.
func (r *reader) land(labels ...int) {
	if !slices.ContainsFunc(labels, func(l int) bool { return l >= 0 && r.used[l] }) {
		return
	}
	r.begin(true)
	for _, l := range labels {
		if l >= 0 {
			r.labels[l] = len(r.blocks) - 1
		}
	}
}
