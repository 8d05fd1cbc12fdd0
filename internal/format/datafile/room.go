package datafile

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"io"

	"github.com/drey-sampler/drey/internal/freemem"
	"github.com/drey-sampler/drey/internal/text/phrase"
)

// freeMemory tells what reading may take.
var freeMemory = freemem.Bytes

// copies is how often data are in memory, at most, while they are read and given to a model.
const copies = 3

// fits returns an error where data that take size bytes once unpacked don't fit in memory.
func fits(path string, size int64) error { return within(path, size, freeMemory()) }

// Fits reports whether data that take size bytes fit in so much memory; 0 is what is free.
func Fits(size, memory int64) bool { return size <= Room(memory) }

// Room returns how many bytes data may take, of so much memory; 0 is what is free.
func Room(memory int64) int64 {
	if memory == 0 {
		memory = freeMemory()
	}
	return memory / copies
}

// within is fits where so much memory is free.
func within(path string, size, free int64) error {
	if size > free/copies {
		return tooLarge(path, phrase.Bytes(size), free)
	}
	return nil
}

func tooLarge(path, size string, free int64) error {
	return fmt.Errorf("%s: has %s of data; to read them takes up to %d times as much memory, and %s are free: leave out rows or columns, or take a larger machine",
		path, size, copies, phrase.Bytes(free))
}

// Data of text seldom shrink to less than a hundredth. What would grow by more than that, beyond a size that is read in a few seconds, is
// taken for damaged or forged.
const mostGrowth = 200

var freeGrowth int64 = 1 << 30 // less in tests

// gunzip returns the content of a .gz file.
func gunzip(path string, data []byte) ([]byte, error) {
	z, err := gzip.NewReader(bytes.NewReader(data))
	if err != nil {
		return nil, fmt.Errorf("%s: not a gzip file: %w", path, err)
	}
	return unpack(path, "gzip", z, int64(len(data)))
}

// unpack reads what packed bytes of an archive hold.
func unpack(path, kind string, r io.Reader, packed int64) ([]byte, error) {
	free := freeMemory()
	growth := max(freeGrowth, mostGrowth*packed)
	most := min(free/copies, growth)
	out, err := io.ReadAll(io.LimitReader(r, most+1))
	switch {
	case err != nil:
		return nil, fmt.Errorf("%s: damaged %s file: %w", path, kind, err)
	case int64(len(out)) <= most:
		return out, nil
	case most == growth:
		return nil, fmt.Errorf("%s: grows to more than %d times its size, as damaged or forged files do: if it is right, unpack it first", path, mostGrowth)
	}
	return nil, tooLarge(path, "more than "+phrase.Bytes(most), free)
}

// budget refuses to unpack more of a file than fits in memory.
type budget struct {
	path string
	free int64 // when the file was opened: to ask takes longer than to allocate
	size int64 // taken so far
}

// take returns an overrun where so many bytes more are too much.
func (b *budget) take(size int64) error {
	b.size += size
	if err := within(b.path, b.size, b.free); err != nil {
		return overrun{err}
	}
	return nil
}

type overrun struct{ error }
