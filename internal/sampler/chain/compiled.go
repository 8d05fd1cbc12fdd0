package chain

import (
	"errors"
	"runtime"

	"github.com/drey-sampler/drey/pkg/engine"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/simplify"
)

// compiled is a program whose last parameters are the data columns that it uses.
type compiled struct {
	exe     engine.Executable
	columns [][]byte
	first   int // parameter of columns[0]

	taken    []int // which of the program's columns these are
	borrowed bool  // exe is another's to close
}

// compile makes f, whose last parameters are all data columns, executable; in a program of packs over lanes, which have
// those parameters apart that apart says and share the others.
func (c *compiled) compile(p *Program, f *tensor.Func, apart func(param int) bool, opt engine.Options) error {
	c.first = len(f.In) - len(p.columns)
	f, err := forDevice(p.engine, f)
	if err != nil {
		return err
	}
	f, kept := simplify.Used(f, c.first) // every session holds all parameters, and data can be large
	for _, i := range kept {
		c.columns, c.taken = append(c.columns, p.columns[i-c.first]), append(c.taken, i-c.first)
	}
	if p.cfg.Batch > 0 {
		batched := make([]bool, len(f.In))
		for i := range c.first {
			batched[i] = apart(i)
		}
		if f, err = overLanes(p.engine, f, p.cfg.Batch, batched); err != nil {
			return err
		}
	}
	runtime.Gosched() // simplifying takes milliseconds, as the rest will, and others may want this core
	c.exe, err = p.engine.Compile(f, opt)
	return err
}

// dataBytes returns the size of the data that each session holds.
func (c *compiled) dataBytes() int {
	n := 0
	for _, b := range c.columns {
		n += len(b)
	}
	return n
}

// session returns a session that has the data.
func (c *compiled) session() (engine.Session, error) {
	s, err := c.exe.NewSession()
	if err != nil {
		return nil, err
	}
	for i, b := range c.columns {
		if err := s.Put(c.first+i, b); err != nil {
			return nil, errors.Join(err, s.Close())
		}
	}
	return s, nil
}

// close frees the program, where it was compiled.
func (c *compiled) close() error {
	if c == nil || c.exe == nil || c.borrowed {
		return nil
	}
	err := c.exe.Close()
	c.exe = nil
	return err
}
