package datafile

import (
	"fmt"
	"math"

	"github.com/drey-sampler/drey/internal/freemem"
	"github.com/drey-sampler/drey/internal/text/phrase"
)

// freeMemory returns the memory available for reading. Tests replace it.
var freeMemory = freemem.Bytes

// copies is the most copies of the data that exist while they are read and passed to a model.
const copies = 3

// fits returns an error if data of size bytes, uncompressed, do not fit in free memory.
func fits(path string, size int64) error { return within(path, size, freeMemory()) }

// Fits reports whether data of size bytes fit in the given memory; 0 means the free memory.
func Fits(size, memory int64) bool { return size <= Room(memory) }

// Room returns the largest data size that fits in the given memory; 0 means the free memory.
func Room(memory int64) int64 {
	if memory == 0 {
		memory = freeMemory()
	}
	return memory / copies
}

// within is like fits, given the free memory.
func within(path string, size, free int64) error {
	if size > free/copies {
		return tooLarge(path, phrase.Bytes(size), free)
	}
	return nil
}

func tooLarge(path, size string, free int64) error {
	return fmt.Errorf("%s: has %s of data; reading them takes up to %d times as much memory, and %s are free: remove rows or columns, or use a larger machine",
		path, size, copies, phrase.Bytes(free))
}

// maxExpansion guards against decompression bombs. Text data seldom compress below a hundredth, so a file that expands
// more than this, and beyond a size that is read in a few seconds, is taken to be corrupt or hostile.
const maxExpansion = 200

var freeGrowth int64 = 1 << 30 // tests lower it

// budget limits the total size of a file's decompressed buffers.
type budget struct {
	path string
	free int64 // when the file was opened: a query is slower than an allocation
	size int64 // allocated so far
}

// take reserves size bytes, or returns an overrun.
func (b *budget) take(size int64) error {
	b.size += size
	if err := within(b.path, b.size, b.free); err != nil {
		return overrun{Err: err}
	}
	return nil
}

// overrun is the error of a limit, as opposed to one of a damaged file.
type overrun struct{ Err error }

func (o overrun) Error() string { return o.Err.Error() }

// allowance limits what the short forms of a file, such as repeated cells, may expand to. The limits are those of
// decompress.
type allowance struct {
	budget
	growth int64
}

// newAllowance returns the allowance of a file of size bytes.
func newAllowance(path string, size int) *allowance {
	return &allowance{budget{path: path, free: freeMemory()}, max(freeGrowth, maxExpansion*int64(size))}
}

// take reserves size bytes. If it returns an error it reserves nothing.
func (a *allowance) take(size int) error {
	if int64(size) > a.growth-a.size {
		return fmt.Errorf("%s: expands to more than %s, which suggests a corrupt or malicious file: if it is intact, save the table as .csv or .parquet",
			a.path, phrase.Bytes(a.growth))
	}
	if err := within(a.path, a.size+int64(size), a.free); err != nil {
		return err
	}
	a.size += int64(size)
	return nil
}

// valueBytes is the size in memory of a number, or of a factor's code.
const valueBytes = 8

// addSizes returns a + b, or the largest size if a corrupt footer makes it overflow.
func addSizes(a, b int64) int64 {
	if b < 0 || b > math.MaxInt64-a {
		return math.MaxInt64
	}
	return a + b
}
