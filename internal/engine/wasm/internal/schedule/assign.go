package schedule

import (
	"math/bits"
	"slices"
)

// CacheLine is the number of bytes that caches read at a time.
const CacheLine = 64

// FalseSharing is the distance, in bytes, within which a thread's writes slow down another thread's accesses: a cache line
// of Apple's CPUs, and the pair of lines that Intel's fetch together.
const FalseSharing = 128

// alignedFrom is the size, in bytes, from which on a class begins with a line of the caches: vectors then lie within lines.
const alignedFrom = 256

// size returns the bytes of the buffer, with its margins.
func (c *class) size() int { return c.bytes.to - c.bytes.from + 2*c.margin }

// aligned returns the first address from addr on at which a buffer of a size may begin.
func aligned(addr, size int) int {
	if size >= alignedFrom {
		return (addr + CacheLine - 1) &^ (CacheLine - 1)
	}
	return (addr + 15) &^ 15
}

// assign gives addresses to the classes, so that no two that are live together overlap. The largest are packed tightly;
// in a long program, the others follow in linear time.
func (pl *placement) assign() {
	var all []*class
	for _, c := range pl.class {
		if c.live == nil {
			c.live, all = pl.liveSpans(c), append(all, c)
		}
	}
	packed := min(len(all), pl.l.p.Options.Limits.Packed)
	if packed < len(all) {
		slices.SortStableFunc(all, func(a, b *class) int { return b.size() - a.size() })
	}
	pl.firstFit(all[:packed])
	pl.linearScan(all[packed:])
}

// liveSpans returns when any member of c is live.
func (pl *placement) liveSpans(c *class) (out spans) {
	var all spans
	for _, m := range c.members {
		all = append(all, pl.l.of[m].spans...)
	}
	slices.SortFunc(all, func(a, b span) int { return a.from - b.from })
	for _, s := range all {
		out = out.extended(s)
	}
	return out
}

// meets reports whether two classes are ever live together.
func (c *class) meets(d *class) bool {
	if len(c.live) > len(d.live) {
		c, d = d, c
	}
	return c.live.hull().overlaps(d.live.hull()) && (len(d.live) == 1 || slices.ContainsFunc(c.live, d.live.overlap))
}

// firstFit gives each class the lowest address where it overlaps no class that it meets.
func (pl *placement) firstFit(classes []*class) {
	var placed []*class // by address
	for _, c := range classes {
		size := c.size()
		c.addr = aligned(firstAddress, size)
		for _, o := range placed {
			if c.addr+size <= o.addr {
				break
			}
			if end := o.addr + o.size(); end > c.addr && c.meets(o) {
				c.addr = aligned(end, size)
			}
		}
		pl.top = max(pl.top, c.addr+size)
		at, _ := slices.BinarySearchFunc(placed, c.addr, func(o *class, addr int) int { return o.addr - addr })
		placed = slices.Insert(placed, at, c)
	}
}

// linearScan places classes above all others, in the order in which they become live (Poletto & Sarkar 1999, "Linear
// scan register allocation"). Sizes are rounded up to three significant bits, and each size has a list of free buffers.
func (pl *placement) linearScan(classes []*class) {
	rounded := func(c *class) int {
		unit := 1 << max(0, bits.Len(uint(c.size()))-3)
		return (c.size() + unit - 1) &^ (unit - 1)
	}
	ending := slices.Clone(classes)
	slices.SortStableFunc(ending, func(a, b *class) int { return a.live.hull().to - b.live.hull().to })
	slices.SortStableFunc(classes, func(a, b *class) int { return a.live[0].from - b.live[0].from })
	free := map[int][]int{}
	for _, c := range classes {
		for ; ending[0].live.hull().to <= c.live[0].from; ending = ending[1:] {
			size := rounded(ending[0])
			free[size] = append(free[size], ending[0].addr)
		}
		size := rounded(c)
		if last := len(free[size]) - 1; last >= 0 {
			c.addr, free[size] = free[size][last], free[size][:last]
			continue
		}
		c.addr = aligned(pl.top, size)
		pl.top = c.addr + size
	}
}
