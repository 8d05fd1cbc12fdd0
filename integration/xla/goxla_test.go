package xla_test

import (
	"bytes"
	"encoding/json"
	"os"
	"os/exec"
	"slices"
	"sync"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/require"
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/engine/xla/plugin"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// TestGoXLA records a sampler's calls through drey's PJRT binding, and repeats them through go-xla's. There no buffer is
// donated or kept between calls: every argument comes from the host.
func TestGoXLA(t *testing.T) {
	require.Devices(t)
	if _, err := exec.LookPath("gcc"); err != nil {
		require.Skip(t, "cc", "go-xla needs a C compiler")
	}
	r := &callRecorder{Engine: open(t)}
	warmupDraws(t, r, deviceRun{"eight-schools", "nuts"}.plan(t, 3))
	programs := slices.DeleteFunc(r.programs, func(p *callLog) bool { return len(p.Calls) == 0 })
	if !slices.ContainsFunc(programs, func(p *callLog) bool { return p.source.role() == samplerRole && len(p.Calls) > 1 }) {
		t.Fatal("the sampler was not called twice, so no donated buffer was reused")
	}
	for _, p := range programs {
		p.Module = emitted{Func: p.source.Func}.module(t, require.Platform())
	}
	theirs := throughGoXLA(t, programs)
	for i, p := range programs {
		for call, results := range p.results {
			for k, ours := range results {
				// The compiler's options differ, and with them the rounding, which trajectories amplify as in TestDeviceForms.
				if problem := agree(p.source.Out[k], ours, theirs[i][call][k], 1e-6); problem != "" {
					t.Fatalf("%s, call %d, result %d: %s", p.source.Name, call, k, problem)
				}
			}
		}
		t.Logf("%s: %d calls of %d results", p.source.Name, len(p.Calls), len(p.source.Out))
	}
}

// throughGoXLA returns the results of testdata/goxla, by program and call.
func throughGoXLA(t *testing.T, programs []*callLog) (results [][][][]byte) {
	path, err := plugin.Find(require.Platform())
	if err != nil {
		t.Fatal(err)
	}
	in, err := json.Marshal(programs)
	if err != nil {
		t.Fatal(err)
	}
	var problems bytes.Buffer
	cmd := exec.CommandContext(t.Context(), "go", "run", "-C", "testdata/goxla", ".", path)
	cmd.Env = append(os.Environ(), "CGO_ENABLED=1", "CGO_CFLAGS=-O0") // quicker to build
	cmd.Stdin, cmd.Stderr = bytes.NewReader(in), &problems
	out, err := cmd.Output()
	if err == nil {
		err = json.Unmarshal(out, &results)
	}
	if err != nil {
		t.Fatalf("%v\n%s", err, &problems)
	}
	return results
}

// callRecorder is an engine that logs the calls of its programs. Each may have one session running at a time.
type callRecorder struct {
	engine.Engine

	mu       sync.Mutex // guards the field below
	programs []*callLog
}

func (r *callRecorder) Compile(f *tensor.Func, opt engine.Options) (engine.Executable, error) {
	x, err := r.Engine.Compile(f, opt)
	if err != nil {
		return nil, err
	}
	p := &callLog{Executable: x, source: emitted{f, opt}}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.programs = append(r.programs, p)
	return p, nil
}

// callLog is a program with its calls. Its JSON is what testdata/goxla reads.
type callLog struct {
	engine.Executable `json:"-"`
	Module            string
	Calls             [][]hostArray
	source            emitted
	results           [][][]byte // by call
}

type hostArray struct {
	Type  string
	Shape []int
	Bytes []byte
}

func (p *callLog) NewSession() (engine.Session, error) {
	inner, err := p.Executable.NewSession()
	if err != nil {
		return nil, err
	}
	s := &loggedSession{Session: inner, log: p}
	for _, in := range p.source.In {
		s.arguments = append(s.arguments, hostArray{Type: in.DType.String(), Shape: in.Shape, Bytes: make([]byte, engine.SizeOf(in))})
	}
	return s, nil
}

// loggedSession keeps a copy of the arguments that the device should hold.
type loggedSession struct {
	engine.Session
	log       *callLog
	arguments []hostArray
}

func (s *loggedSession) Put(param int, data []byte) error {
	s.arguments[param].Bytes = bytes.Clone(data)
	return s.Session.Put(param, data)
}

func (s *loggedSession) Run() error {
	if err := s.Session.Run(); err != nil {
		return err
	}
	results := make([][]byte, len(s.log.source.Out))
	for i, out := range s.log.source.Out {
		results[i] = make([]byte, engine.SizeOf(out))
		if err := s.Get(i, results[i]); err != nil {
			return err
		}
	}
	s.log.Calls = append(s.log.Calls, slices.Clone(s.arguments))
	s.log.results = append(s.log.results, results)
	for _, d := range s.log.source.options.Donate {
		s.arguments[d.In].Bytes = results[d.Out]
	}
	return nil
}
