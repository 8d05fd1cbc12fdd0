package wasm

import (
	"context"
	"encoding/binary"
	"fmt"

	"github.com/tetratelabs/wazero/api"

	"github.com/drey-sampler/drey/internal/engine/wasm/internal/cores"
	"github.com/drey-sampler/drey/internal/engine/wasm/internal/module"
)

// Without machine code, as on arm64, the independent parts of a long sum are functions of the module, which idle cores
// call on the session's memory. wazero allows that: each api.Function has a stack of its own, and the memory never grows.

// part is such a function in a session.
type part struct {
	module.Function
	call api.Function
	err  error // of the last Run
}

// groupsOf looks up the functions of groups in an instance of their module.
func groupsOf(mod api.Module, groups map[int][]module.Function) map[int][]cores.Part {
	parts := make(map[int][]cores.Part, len(groups))
	for call, functions := range groups {
		for _, f := range functions {
			parts[call] = append(parts[call], &part{Function: f, call: mod.ExportedFunction(f.Name)})
		}
	}
	return parts
}

// Run implements cores.Part. It yields whenever the function suspends itself, because a call can't be preempted.
func (p *part) Run(mem []byte) {
	for {
		binary.LittleEndian.PutUint64(mem[p.Control.Fuel:], uint64(p.Fuel))
		p.err = p.call.CallWithStack(context.Background(), nil)
		if p.err != nil || binary.LittleEndian.Uint32(mem[p.Control.Resume:]) == 0 {
			return
		}
		giveWay()
	}
}

// runParts runs a group, with the help of idle cores.
func (s *session) runParts(group []cores.Part) error {
	cores.Run(group, s.mem, s.x.threads)
	for _, p := range group {
		if err := p.(*part).err; err != nil {
			return fmt.Errorf("wasm: %s: %w", s.x.f.Name, err)
		}
	}
	return nil
}
