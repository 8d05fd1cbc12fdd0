// Package compiled binds a compiled tensor program to the data columns that it reads.
//
// Every program of a model takes all of the model's data as its last parameters, and every engine session holds its own
// copy of each parameter. Data can be large, so Compile drops the columns that the results do not depend on, and
// NewSession loads only the rest.
package compiled

import (
	"errors"
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/execute/watchdog"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Func is an executable together with its data. NewSession is safe for concurrent use.
type Func struct {
	exe      engine.Executable
	in, out  []tensor.Param // of the program as it was given
	first    int            // index of the first data parameter
	used     []int          // indices of the columns that the program reads
	data     [][]byte       // the elements of those columns
	bytes    int64          // of a session
	borrowed bool           // another Func owns exe and closes it
}

// Rewrite transforms a program after its unused columns have been dropped. It must keep the parameters in their order.
type Rewrite func(*tensor.Func) (*tensor.Func, error)

// Compile simplifies and compiles f, whose last len(data) parameters are data columns, which it adds to opt.Fixed. The
// other parameters keep their indices. rewrite may be nil. The result aliases the columns of data.
func Compile(eng engine.Engine, f *tensor.Func, data [][]byte, opt engine.Options, rewrite Rewrite) (*Func, error) {
	c := &Func{in: f.In, out: f.Out, first: len(f.In) - len(data)}
	f, kept := simplify.Used(f, c.first)
	for _, param := range kept {
		c.used, c.data = append(c.used, param-c.first), append(c.data, data[param-c.first])
	}
	opt.Fixed = slices.Clone(opt.Fixed)
	for i := range kept {
		opt.Fixed = append(opt.Fixed, c.first+i)
	}
	var err error
	if rewrite != nil {
		if f, err = rewrite(f); err != nil {
			return nil, err
		}
	}
	if c.exe, err = watchdog.Compile(eng, f, opt); err != nil {
		return nil, err
	}
	c.bytes = sessionBytes(c.exe, f)
	return c, nil
}

// WithData returns a Func that shares c's executable but reads other data of the same shapes. It is valid until c is
// closed. It returns nil if c is nil.
func (c *Func) WithData(data [][]byte) *Func {
	if c == nil {
		return nil
	}
	out := &Func{exe: c.exe, in: c.in, out: c.out, first: c.first, used: c.used, bytes: c.bytes, borrowed: true}
	for _, i := range c.used {
		out.data = append(out.data, data[i])
	}
	return out
}

// DataBytes returns the size of the data that each session holds.
func (c *Func) DataBytes() int {
	n := 0
	for _, b := range c.data {
		n += len(b)
	}
	return n
}

// NewSession returns a session with the data loaded.
func (c *Func) NewSession() (engine.Session, error) { return c.NewSessionOn(engine.AnyDevice) }

// NewSessionOn is NewSession on one of the engine's devices, if it has any.
func (c *Func) NewSessionOn(device int) (engine.Session, error) {
	s, err := engine.NewSessionOn(c.exe, device)
	if err != nil {
		return nil, err
	}
	for i, b := range c.data {
		if err := s.Put(c.first+i, b); err != nil {
			return nil, errors.Join(err, s.Close())
		}
	}
	return s, nil
}

// Close frees the executable, whose sessions must already be closed. It does nothing for a nil, zero or closed Func, or
// for one returned by WithData.
func (c *Func) Close() error {
	if c == nil || c.exe == nil || c.borrowed {
		return nil
	}
	err := c.exe.Close()
	c.exe = nil
	return err
}
