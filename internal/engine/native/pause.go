package native

import "runtime"

// pause lets others have this core where work of many multiplications is in small pieces. Machine code can't be interrupted, and Go's garbage
// collector waits for it.
type pause struct{ done int }

// longest is the work after which others get their turn: some 100 µs.
const longest = 1 << 20

// after notes that so many multiplications are done.
func (p *pause) after(work int) {
	if p.done += work; p.done >= longest {
		p.done = 0
		runtime.Gosched()
	}
}
