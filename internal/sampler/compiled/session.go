package compiled

import (
	"errors"

	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/engine"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Session is the only session of a program, and owns it. It is not safe for concurrent use.
type Session struct {
	engine.Session
	program *Func
	out     []tensor.Param
}

// Open compiles f, whose last parameters are the columns, and loads those that it reads. The caller closes the result.
func Open(eng engine.Engine, f *tensor.Func, columns []dataset.Column) (*Session, error) {
	data := make([][]byte, len(columns))
	for i, c := range columns {
		data[i] = c.Bytes
	}
	program, err := Compile(eng, f, data, engine.Options{}, nil)
	if err != nil {
		return nil, err
	}
	if err := CheckMemory(eng, program.exe); err != nil {
		return nil, errors.Join(err, program.Close())
	}
	session, err := program.NewSession()
	if err != nil {
		return nil, errors.Join(err, program.Close())
	}
	return &Session{session, program, f.Out}, nil
}

// Call runs the program on the parameters before its columns, and returns its results.
func (s *Session) Call(args ...*tensor.Array) ([]*tensor.Array, error) {
	for i, a := range args {
		if err := s.Put(i, engine.Bytes(a)); err != nil {
			return nil, err
		}
	}
	if err := s.Run(); err != nil {
		return nil, err
	}
	results := make([]*tensor.Array, len(s.out))
	for i, p := range s.out {
		raw := make([]byte, engine.SizeOf(p))
		if err := s.Get(i, raw); err != nil {
			return nil, err
		}
		results[i] = engine.ArrayOf(p.DType, p.Shape, raw)
	}
	return results, nil
}

// Close frees the session and the program. It does nothing for nil.
func (s *Session) Close() error {
	if s == nil {
		return nil
	}
	return errors.Join(s.Session.Close(), s.program.Close())
}
