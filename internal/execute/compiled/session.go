package compiled

import (
	"errors"
	"slices"
	"sync/atomic"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Session is a session of a program, with its data loaded. It is not safe for concurrent use.
type Session struct {
	engine.Session
	program *Func
	runs    int64
}

// evaluations is the result of Evaluations. Sessions add to it only when they close, so that threads do not contend for it.
var evaluations atomic.Int64

// Evaluations returns how often this process has run the Sessions that it has closed. That bounds the gradients and
// densities of its audits, fits and checks.
func Evaluations() int64 { return evaluations.Load() }

// Run runs the program.
func (s *Session) Run() error {
	s.runs++
	return s.Session.Run()
}

// Data returns the elements of each column, as Compile takes them.
func Data(columns []dataset.Column) (data [][]byte) {
	for _, c := range columns {
		data = append(data, c.Bytes)
	}
	return data
}

// Bind compiles f, whose last parameters are the columns, and checks that a session fits in memory. The caller closes
// the result.
func Bind(eng engine.Engine, f *tensor.Func, columns []dataset.Column) (*Func, error) {
	program, err := Compile(eng, f, Data(columns), engine.Options{}, nil)
	if err != nil {
		return nil, err
	}
	if err := checkMemory(eng, program.exe); err != nil {
		return nil, errors.Join(err, program.Close())
	}
	return program, nil
}

// Open binds f and returns its only session, which owns the program. The caller closes it.
func Open(eng engine.Engine, f *tensor.Func, columns []dataset.Column) (*Session, error) {
	program, err := Bind(eng, f, columns)
	if err != nil {
		return nil, err
	}
	session, err := program.NewSession()
	if err != nil {
		return nil, errors.Join(err, program.Close())
	}
	return &Session{Session: session, program: program}, nil
}

// Share returns one of several sessions of c. It is valid until c is closed.
func (c *Func) Share() (*Session, error) {
	session, err := c.NewSession()
	shared := *c
	shared.borrowed = true
	return &Session{Session: session, program: &shared}, err
}

// Fork returns another session of the same program, with the data that it was opened with. It must be closed before s.
func (s *Session) Fork() (*Session, error) {
	fork, err := s.program.Share()
	if err != nil {
		return nil, err
	}
	return fork, nil
}

// Bytes returns the session's memory, as Func.SessionBytes does.
func (s *Session) Bytes() int64 { return s.program.bytes }

// Param describes a parameter.
func (s *Session) Param(i int) tensor.Param { return s.program.in[i] }

// Put sets a parameter, numbered as before unused columns were dropped. It ignores those.
func (s *Session) Put(param int, data []byte) error {
	if first := s.program.first; param >= first {
		i := slices.Index(s.program.used, param-first)
		if i < 0 {
			return nil
		}
		param = first + i
	}
	return s.Session.Put(param, data)
}

// Call runs the program on the parameters before its columns, and returns its results. A nil argument keeps its
// last value.
func (s *Session) Call(args ...*tensor.Array) ([]*tensor.Array, error) {
	for i, a := range args {
		if a == nil {
			continue
		}
		if err := s.Put(i, engine.Bytes(a)); err != nil {
			return nil, err
		}
	}
	if err := s.Run(); err != nil {
		return nil, err
	}
	results := make([]*tensor.Array, len(s.program.out))
	for i, p := range s.program.out {
		raw := make([]byte, engine.SizeOf(p))
		if err := s.Get(i, raw); err != nil {
			return nil, err
		}
		results[i] = engine.ArrayOf(p.DType, p.Shape, raw)
	}
	return results, nil
}

// Close frees the session, and the program unless it is shared. It does nothing for nil.
func (s *Session) Close() error {
	if s == nil {
		return nil
	}
	evaluations.Add(s.runs)
	return errors.Join(s.Session.Close(), s.program.Close())
}
