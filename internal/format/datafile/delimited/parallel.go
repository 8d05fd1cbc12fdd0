package delimited

import (
	"runtime"
	"slices"
	"sync"
)

// Chunk sizes in bytes, which tests change. The first chunk is small and fixes the column types, so that few others
// have to be parsed twice.
var (
	FirstChunkSize = 1 << 16
	ChunkSize      = 1 << 19
)

// scan reads the rows below the header.
func (t *TextTable) scan() error {
	_, _, piece, err := t.firstRow()
	if err != nil {
		return err
	}
	t.rows, t.capacity, t.joined, t.lines, t.empty = 0, 0, 0, nil, nil
	p := &chunk{table: t, first: true}
	for size := FirstChunkSize; t.rows == 0; size = ChunkSize {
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
	c := &parallelScanner{table: t, source: piece, free: make(chan *chunk, 2*workers), done: make(map[int]*chunk)}
	for range cap(c.free) {
		c.free <- &chunk{table: t}
	}
	var all sync.WaitGroup
	for range workers {
		all.Go(c.work)
	}
	all.Wait()
	return c.err
}

// parallelScanner parses the chunks of a table concurrently and merges them in order. The goroutine that finishes the
// next chunk in sequence merges it.
type parallelScanner struct {
	taking sync.Mutex // guards the next two fields
	source ChunkSource
	taken  int

	free chan *chunk

	adding sync.Mutex // guards the remaining fields
	table  *TextTable
	added  int
	done   map[int]*chunk // chunks that wait for earlier ones
	err    error
}

func (c *parallelScanner) work() {
	for p := range c.free {
		number, ok := c.take(p)
		if !ok {
			c.free <- p // wakes the next waiting goroutine
			return
		}
		p.read()
		c.add(number, p)
	}
}

// take assigns the next chunk of text to p and returns its sequence number. ok is false at the end or after an error.
func (c *parallelScanner) take(p *chunk) (number int, ok bool) {
	c.taking.Lock()
	defer c.taking.Unlock()
	if p.open = c.source(ChunkSize, &p.text); p.open == nil {
		return 0, false
	}
	c.taken++
	c.adding.Lock()
	defer c.adding.Unlock()
	p.before = append(p.before[:0], c.table.kinds...)
	return c.taken - 1, c.err == nil
}

// add merges a parsed chunk and any later ones that were waiting for it.
func (c *parallelScanner) add(number int, p *chunk) {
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

// add merges a chunk, parsing it again if the column types have changed since it was started.
func (t *TextTable) add(p *chunk) error {
	if p.rows > 0 || p.width > 0 {
		t.addEmpty()
	}
	if !slices.EqualFunc(p.before, t.kinds, compatible) {
		p.before = append(p.before[:0], t.kinds...)
		p.read()
	}
	return t.join(p)
}
