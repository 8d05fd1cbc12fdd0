package results

import (
	"context"

	"github.com/drey-sampler/drey/internal/store"
)

// Draws are the draws of a run, on disk or in memory.
type Draws interface {
	// Run returns the run's description.
	Run() *store.Run
	// Len returns the length of the shortest chain in a phase. All results use this common prefix.
	Len(phase store.Phase) int
	// Notice returns a note if the chains have unequal lengths in a phase, and otherwise "".
	Notice(phase store.Phase) string
	// Site returns the draws of a site.
	Site(name string, phase store.Phase) (Array, error)
	// Stat returns the draws of a sample statistic, by its name in store.Schema.StatSites.
	Stat(name string, phase store.Phase) (Array, error)
	// Elements returns the first draws of some elements as [element][chain][draw]. It is faster than reading them one
	// by one.
	Elements(ctx context.Context, phase store.Phase, draws int, wanted []store.Element) ([][][]float64, error)
	// Damage says which draws were left out because files are damaged; nil if none were.
	Damage() error
	// Close frees the draws; arrays can't be used after it.
	Close() error
}

// Array is the draws of one site or statistic: chains × draws × the site's shape.
type Array interface {
	Shape() []int
	Site() store.Site
	// At returns an element by chain, draw and position in the site; it panics if an index is out of range.
	At(index ...int) float64
	// Element returns the draws, by chain, of the element at a row-major index.
	Element(element int) ([][]float64, error)
	// Draw writes one draw of the whole site to dst, row-major; dst has the site's size.
	Draw(dst []float64, chain, draw int) error
}

// Open opens the draws of a run directory, as store.OpenWhole does.
func Open(dir string) (Draws, error) {
	r, err := store.OpenWhole(dir)
	if err != nil {
		return nil, err
	}
	return onDisk{r}, nil
}

// OpenOwn opens a run directory that this process has written, without verifying checksums: any older files were
// already verified or rewritten.
func OpenOwn(dir string) (Draws, error) {
	r, err := store.Open(dir)
	if err != nil {
		return Open(dir)
	}
	return onDisk{r}, nil
}

// onDisk is a run directory as Draws.
type onDisk struct{ *store.Reader }

func (d onDisk) Site(name string, phase store.Phase) (Array, error) { return d.Draws(name, phase) }

func (d onDisk) Stat(name string, phase store.Phase) (Array, error) {
	return d.Reader.Stat(name, phase)
}

// ReaderOf returns the directory that draws are read from, nil for draws in memory.
func ReaderOf(d Draws) *store.Reader {
	stored, _ := d.(onDisk)
	return stored.Reader
}
