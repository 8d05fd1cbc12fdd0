package datafile

import (
	"runtime"
	"slices"
	"sync"
)

// Sizes of the pieces that are read, which tests change: the first shows what the columns hold, so that few others are read twice.
var (
	firstPiece = 1 << 16
	pieceSize  = 1 << 19
)

// scan reads the rows below the header.
func (t *textTable) scan() error {
	_, _, piece, err := t.firstRow()
	if err != nil {
		return err
	}
	t.rows, t.room, t.joined, t.lines, t.empty = 0, 0, 0, nil, nil
	p := &part{table: t, first: true}
	for size := firstPiece; t.rows == 0; size = pieceSize {
		if p.open = piece(size, &p.text); p.open == nil {
			return nil
		}
		p.before = append(p.before[:0], t.kinds...)
		p.read()
		if err := t.add(p); err != nil {
			return err
		}
	}
	workers := runtime.GOMAXPROCS(0)
	c := &crew{table: t, piece: piece, free: make(chan *part, 2*workers), done: make(map[int]*part)}
	for range cap(c.free) {
		c.free <- &part{table: t}
	}
	var all sync.WaitGroup
	for range workers {
		all.Go(c.work)
	}
	all.Wait()
	return c.err
}

// crew are those who read the parts of a table side by side. Whoever has read the one that comes next adds it.
type crew struct {
	taking sync.Mutex // for the next piece
	piece  pieces
	taken  int

	free chan *part

	adding sync.Mutex // to the table
	table  *textTable
	added  int
	done   map[int]*part // parts that wait for others before them
	err    error
}

func (c *crew) work() {
	for p := range c.free {
		number, ok := c.take(p)
		if !ok {
			c.free <- p // for who else waits
			return
		}
		p.read()
		c.add(number, p)
	}
}

// take gives a part the next piece, and returns its number; false where none is left, or no more are wanted.
func (c *crew) take(p *part) (number int, ok bool) {
	c.taking.Lock()
	defer c.taking.Unlock()
	if p.open = c.piece(pieceSize, &p.text); p.open == nil {
		return 0, false
	}
	c.taken++
	c.adding.Lock()
	defer c.adding.Unlock()
	p.before = append(p.before[:0], c.table.kinds...)
	return c.taken - 1, c.err == nil
}

// add adds a part, and those that waited for it.
func (c *crew) add(number int, p *part) {
	c.adding.Lock()
	defer c.adding.Unlock()
	c.done[number] = p
	for next := c.done[c.added]; next != nil; next = c.done[c.added] {
		if c.err == nil {
			c.err = c.table.add(next)
		}
		delete(c.done, c.added)
		c.added++
		c.free <- next
	}
}

// add adds a part.
func (t *textTable) add(p *part) error {
	if p.rows > 0 || p.width > 0 {
		t.addEmpty()
	}
	if !slices.EqualFunc(p.before, t.kinds, agree) {
		p.before = append(p.before[:0], t.kinds...)
		p.read()
	}
	return t.join(p)
}
