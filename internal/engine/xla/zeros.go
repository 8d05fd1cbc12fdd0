//go:build (linux || (darwin && cgo)) && (amd64 || arm64)

package xla

// This file makes the zeros of a large parameter on its device, so that a program can fill an array for which the host has no room.

import (
	"errors"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// leastZeroedBytes is the size from which copying zeros takes about as long as compiling a program that writes them.
const leastZeroedBytes = 64 << 20

// zeroLargeParams gives zeros to each large parameter that has no elements yet. Those of the others cross from the host.
func (s *session) zeroLargeParams() error {
	for i, p := range s.f.In {
		if engine.SizeOf(p) >= leastZeroedBytes && !s.call.HasInput(i) {
			if err := s.zero(i); err != nil {
				return err
			}
		}
	}
	return nil
}

func (s *session) zero(param int) (err error) {
	p := s.f.In[param]
	in := []tensor.Param{{Name: "zero", DType: p.DType}}
	f, err := tensor.Trace("zeros", s.f.Float, in, func(v []tensor.Value) []tensor.Value { return []tensor.Value{v[0].BroadcastTo(p.Shape...)} })
	if err != nil {
		return err
	}
	var part compiledPart
	if err := s.x.engine.compilePart(&part, f, engine.Options{}); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, part.destroy()) }()
	call, err := part.program.NewCallOn(s.device, f.In, f.Out, nil, func(int, int) {})
	if err != nil {
		return err
	}
	if err = call.Run(); err == nil {
		err = s.call.TakeOutput(param, call, 0)
	}
	return errors.Join(err, call.Destroy())
}
