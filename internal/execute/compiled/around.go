package compiled

// This file joins two programs and a call between them, which another engine may serve, into what looks like one program.

import (
	"errors"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// A Call fills in its results from an argument. It must be safe for concurrent use.
type Call func(argument []byte, results [][]byte) error

// OpenAround is Open for a program (x, columns…) in three parts. before is (x, columns…) → the argument of call, and after is
// (x, the results of call…, columns…) → the program's results.
func OpenAround(eng engine.Engine, before *tensor.Func, call Call, after *tensor.Func, columns []dataset.Column) (*Session, error) {
	x := &around{call: call, results: after.In[1 : len(after.In)-len(columns)]}
	var err error
	if x.before, err = Bind(eng, before, columns); err == nil {
		x.after, err = Bind(eng, after, columns)
	}
	if err != nil {
		return nil, errors.Join(err, x.Close())
	}
	program := &Func{exe: x, in: before.In, out: after.Out, first: len(before.In), bytes: x.before.bytes + x.after.bytes}
	session, err := program.NewSession()
	if err != nil {
		return nil, errors.Join(err, program.Close())
	}
	return &Session{Session: session, program: program}, nil
}

// around is the executable of OpenAround. Its parts load their own data.
type around struct {
	before, after *Func
	call          Call
	results       []tensor.Param // of call
}

func (x *around) NewSession() (_ engine.Session, err error) {
	s := &aroundSession{call: x.call, argument: make([]byte, engine.SizeOf(x.before.out[0]))}
	for _, p := range x.results {
		s.results = append(s.results, make([]byte, engine.SizeOf(p)))
	}
	if s.before, err = x.before.Share(); err != nil {
		return nil, err
	}
	if s.after, err = x.after.Share(); err != nil {
		return nil, errors.Join(err, s.before.Close())
	}
	return s, nil
}

func (x *around) Close() error { return errors.Join(x.before.Close(), x.after.Close()) }

type aroundSession struct {
	before, after *Session
	call          Call
	argument      []byte
	results       [][]byte
}

func (s *aroundSession) Put(param int, data []byte) error {
	inAfter := param
	if param > 0 {
		inAfter += len(s.results)
	}
	return errors.Join(s.before.Put(param, data), s.after.Put(inAfter, data))
}

// Run bypasses the counts of the parts, since it is one evaluation.
func (s *aroundSession) Run() error {
	if err := s.before.Session.Run(); err != nil {
		return err
	}
	if err := s.before.Get(0, s.argument); err != nil {
		return err
	}
	if err := s.call(s.argument, s.results); err != nil {
		return err
	}
	for i, result := range s.results {
		if err := s.after.Put(1+i, result); err != nil {
			return err
		}
	}
	return s.after.Session.Run()
}

func (s *aroundSession) Get(result int, dst []byte) error { return s.after.Get(result, dst) }

func (s *aroundSession) Close() error { return errors.Join(s.before.Close(), s.after.Close()) }
