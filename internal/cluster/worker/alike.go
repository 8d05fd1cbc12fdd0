package worker

import (
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/pkg/transport"
)

// alike keeps the programs of runs, and lends them to those that differ in their data alone, as those of drey run --each do. It is safe for concurrent use.
type alike struct {
	mu    sync.Mutex // guards kinds, and their users
	kinds []*kind    // the one that was wanted last is the last
}

// kind is what such runs have in common.
type kind struct {
	key     string
	size    uint64 // of the text of its programs
	program func() (*chain.Program, error)
	starts  []chain.Start // which program knows
	users   int
}

const (
	// mostKinds bounds those that are kept while no run has them, and mostText the size of them all. What is traced and compiled takes some ten times as much.
	mostKinds = 32
	mostText  = 8 << 20
	// mostAlike bounds the data of such runs, in bytes: a program that is kept keeps those of one.
	mostAlike = 1 << 20
)

// keyOf returns what a run has in common with its kind, and false if it has none.
func keyOf(r *run, told string) (string, bool) {
	m, size := *r.manifest, 0
	for _, c := range r.job.Columns {
		size += len(c.Bytes)
	}
	if size > mostAlike || r.shares() || m.Program.Size == 0 { // the last is a run of this process, whose manifest doesn't tell its program
		return "", false
	}
	m.Columns, m.About, m.Files = nil, []byte(told), nil // the program's digest is also that of the columns' shapes
	code := r.job.Bundle.Code(r.job.Inits()...)
	if code != "" {
		m.Program = transport.Object{}
	}
	text, err := transport.Encode(&m)
	return fmt.Sprint(r.abreast, " ", code, string(text)), err == nil
}

// borrow returns the kind whose program a run is to have, which it has to give back; nil where it is to compile its own. told names the kernel's statistics
// that it stores.
func (a *alike) borrow(r *run, told string, compile func() (*chain.Program, error)) *kind {
	key, ok := keyOf(r, told)
	if !ok {
		return nil
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	k := &kind{key: key, size: r.manifest.Program.Size, program: sync.OnceValues(compile), starts: r.job.Starts}
	if i := slices.IndexFunc(a.kinds, func(k *kind) bool { return k.key == key }); i >= 0 {
		k = a.kinds[i]
		a.kinds = slices.Delete(a.kinds, i, i+1)
	}
	a.kinds = append(a.kinds, k)
	k.users++
	return k
}

// giveBack says that a run has closed what it had of a kind's program, and frees those that are too many. One that could not be compiled is tried anew.
func (a *alike) giveBack(k *kind) (err error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	k.users--
	idle, size := 0, uint64(0)
	for i, k := range slices.Backward(a.kinds) {
		if k.users > 0 {
			continue
		}
		idle, size = idle+1, size+k.size
		if _, failed := k.program(); failed != nil || idle > mostKinds || idle > 1 && size > mostText {
			err = errors.Join(err, k.close())
			a.kinds = slices.Delete(a.kinds, i, i+1)
		}
	}
	return err
}

func (k *kind) close() error {
	if p, err := k.program(); err == nil {
		return p.Close()
	}
	return nil
}

// close frees all programs, once no run has any.
func (a *alike) close() (err error) {
	for _, k := range a.kinds {
		err = errors.Join(err, k.close())
	}
	return err
}
