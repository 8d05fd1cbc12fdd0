//go:build (linux || (darwin && cgo)) && (amd64 || arm64)

package xla

// This file runs the part of a program that depends only on its fixed parameters, after one of them has changed.

import (
	"errors"
	"slices"

	"github.com/drey-sampler/drey/internal/engine/xla/internal/pjrt"
)

// compiledPrologue is the prologue of an executable.
type compiledPrologue struct {
	compiledPart
	params []int // of the executable, which it takes in this order
}

// prologueCall is the prologue of a session. It owns its results, and borrows its parameters from the session's call.
type prologueCall struct {
	*compiledPrologue
	call    *pjrt.Call
	isFresh bool // its results are those of the present parameters
}

// newCall returns the prologue of a session on a device, or nil if p is.
func (p *compiledPrologue) newCall(device int) (*prologueCall, error) {
	if p == nil {
		return nil, nil
	}
	call, err := p.program.NewCallOn(device, p.in, p.out, nil, func(int, int) {}) // nothing crosses
	return &prologueCall{compiledPrologue: p, call: call}, err
}

// changed notes that a parameter of the session has other elements.
func (p *prologueCall) changed(param int) {
	if p != nil && slices.Contains(p.params, param) {
		p.isFresh = false
	}
}

// refresh runs the prologue unless its results are fresh. They become the parameters of rest from first on.
func (p *prologueCall) refresh(rest *pjrt.Call, first int) error {
	if p == nil || p.isFresh {
		return nil
	}
	for i, param := range p.params {
		if err := p.call.BorrowInput(i, rest, param); err != nil {
			return err
		}
	}
	err := p.call.Run()
	for i := range p.out {
		err = errors.Join(err, rest.BorrowOutput(first+i, p.call, i))
	}
	p.isFresh = err == nil
	return err
}

// destroy frees the results.
func (p *prologueCall) destroy() error {
	if p == nil {
		return nil
	}
	return p.call.Destroy()
}
