package worker_test

// This file has an engine that loses its device as a GPU does: at one call, and for all later ones.

import (
	"errors"
	"sync/atomic"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// deviceCause is the text of the device's error.
const deviceCause = "CUDA_ERROR_ILLEGAL_ADDRESS: an illegal memory access was encountered"

// engineCall is a call of the engine.
type engineCall struct {
	Method  string // Compile, NewSession, Put, Run or Get
	Program string // the name of the tensor.Func
}

// newFaulty returns an engine that computes with e until fails, which may be nil, is true of a call. It is called concurrently.
func newFaulty(e engine.Engine, fails func(engineCall) bool) engine.Engine {
	return &faultyEngine{Engine: e, fails: fails}
}

type faultyEngine struct {
	engine.Engine
	fails func(engineCall) bool
	lost  atomic.Bool
}

func (d *faultyEngine) call(method, program string) error {
	if !d.lost.Load() && (d.fails == nil || !d.fails(engineCall{Method: method, Program: program})) {
		return nil
	}
	return &engine.DeviceLostError{Err: errors.New(deviceCause), Earlier: d.lost.Swap(true)}
}

func (d *faultyEngine) Compile(f *tensor.Func, opt engine.Options) (engine.Executable, error) {
	if err := d.call("Compile", f.Name); err != nil {
		return nil, err
	}
	x, err := d.Engine.Compile(f, opt)
	if err != nil {
		return nil, err
	}
	return faultyProgram{Executable: x, device: d, name: f.Name}, nil
}

type faultyProgram struct {
	engine.Executable
	device *faultyEngine
	name   string
}

func (p faultyProgram) NewSession() (engine.Session, error) {
	if err := p.device.call("NewSession", p.name); err != nil {
		return nil, err
	}
	s, err := p.Executable.NewSession()
	if err != nil {
		return nil, err
	}
	return faultySession{Session: s, program: p}, nil
}

type faultySession struct {
	engine.Session
	program faultyProgram
}

// do calls f unless the device fails.
func (s faultySession) do(method string, f func() error) error {
	if err := s.program.device.call(method, s.program.name); err != nil {
		return err
	}
	return f()
}

func (s faultySession) Put(param int, data []byte) error {
	return s.do("Put", func() error { return s.Session.Put(param, data) })
}

func (s faultySession) Run() error { return s.do("Run", s.Session.Run) }

func (s faultySession) Get(result int, dst []byte) error {
	return s.do("Get", func() error { return s.Session.Get(result, dst) })
}
