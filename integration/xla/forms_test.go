package xla_test

import (
	"context"
	"errors"
	"io"
	"math"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/drey-sampler/drey/internal/dev/require"
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/engine/wasm"
	xlaengine "github.com/drey-sampler/drey/internal/engine/xla"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/lockstep"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/pkg/tensor"
)

var devicePlatforms = []string{"cuda", "tpu"}

// forbidden matches the StableHLO that each platform must not get.
var forbidden = map[string]*regexp.Regexp{
	// A loop of cuBLAS calls, and a call that cannot be part of a CUDA graph.
	"cuda": regexp.MustCompile(`stablehlo\.(cholesky|triangular_solve|custom_call).*`),
	// What depends on the bits of an f64, and products of 64-bit integers.
	"tpu": regexp.MustCompile(`(?m)stablehlo\.(cholesky|triangular_solve|custom_call|(bitcast_convert|reduce_precision).*f64|dot_general.*i64>$).*`),
}

// walk calls visit with each instruction of r and the number of loops around it.
func walk(r *tensor.Region, loops int, visit func(n *tensor.Node, loops int)) {
	for _, n := range r.Nodes {
		visit(n, loops)
		for _, inner := range n.Regions {
			if n.Op == tensor.OpWhile {
				walk(inner, loops+1, visit)
			} else {
				walk(inner, loops, visit)
			}
		}
	}
}

// TestDeviceRules checks what is emitted for GPUs and TPUs. It needs no plugin.
func TestDeviceRules(t *testing.T) {
	if err := xlaengine.Built(); err != nil {
		require.Skip(t, "xla", err.Error())
	}
	runs := deviceRuns()
	if !require.Required("xla") && !require.Required("devices") {
		runs = runs[:2]
	}
	for _, r := range runs {
		t.Run(r.String(), func(t *testing.T) {
			for _, p := range programsFor(t, "cuda", r.plan(t, 8)) { // only the engine distinguishes the two platforms
				for _, platform := range devicePlatforms {
					if line := forbidden[platform].FindString(p.text(t, platform)); line != "" {
						t.Errorf("%s for %s has %.200s", p.Name, platform, line)
					}
				}
				checkRange(t, p)
				checkWaste(t, p)
				if kernelLimits[r] > 0 && p.role() == samplerRole {
					walk(p.Body, 0, func(n *tensor.Node, loops int) {
						if n.Op == tensor.OpWhile && loops > 0 {
							t.Error("a leapfrog step has a loop")
						}
					})
				}
			}
		})
	}
}

// checkWaste checks that a GPU sorts only where the program itself does, and that no step rewrites the buffer of positions.
func checkWaste(t *testing.T, p emitted) {
	sorts := p.Body.Contains(tensor.OpSort) || p.Body.Contains(tensor.OpArgsort)
	if !sorts && strings.Contains(p.text(t, "cuda"), "stablehlo.sort") {
		t.Errorf("%s for cuda sorts", p.Name)
	}
	if p.role() != samplerRole {
		return
	}
	buffer := p.In[slices.IndexFunc(p.In, func(in tensor.Param) bool { return in.Name == "Buffers.Positions" })]
	f, err := xlaengine.Lower("cuda", p.Func)
	if err != nil {
		t.Fatal(err)
	}
	walk(f.Body, 0, func(n *tensor.Node, _ int) {
		if n.Op == tensor.OpSelect && n.DType == buffer.DType && slices.Equal(n.Shape, buffer.Shape) {
			t.Errorf("%s for cuda selects among buffers of positions", p.Name)
		}
	})
}

// checkRange checks that a TPU can represent the constants of a program.
func checkRange(t *testing.T, p emitted) {
	f, err := xlaengine.Lower("tpu", p.Func)
	if err != nil {
		t.Fatal(err)
	}
	walk(f.Body, 0, func(n *tensor.Node, _ int) {
		if n.Op != tensor.OpConst || n.DType != tensor.F64 {
			return
		}
		for _, x := range n.Attr.Array.Float64s() {
			if x = math.Abs(x); x > 0 && x < 0x1p-126 || x > math.MaxFloat32 && !math.IsInf(x, 0) {
				t.Errorf("%s for tpu has the constant %g", p.Name, x)
			}
		}
	})
}

// standIn runs the programs for a platform on another engine.
type standIn struct {
	engine.Engine
	platform string
}

func (s standIn) Name() string { return xlaengine.Prefix + s.platform }

func (s standIn) Compile(f *tensor.Func, opt engine.Options) (engine.Executable, error) {
	parts, err := xlaengine.LowerParts(s.platform, f, opt)
	if err != nil {
		return nil, err
	}
	if parts.Prologue == nil {
		return s.Engine.Compile(parts.Rest, opt)
	}
	both, err := tensor.TraceLike(f, func(args []tensor.Value) []tensor.Value {
		var fixed []tensor.Value
		for _, i := range opt.Fixed {
			fixed = append(fixed, args[i])
		}
		return parts.Rest.ApplyWith(nil, slices.Concat(args, parts.Prologue.ApplyWith(nil, fixed...))...)
	})
	if err != nil {
		return nil, err
	}
	return s.Engine.Compile(both, opt)
}

// firstSite collects the draws of the first site, by chain.
type firstSite struct {
	mu    sync.Mutex
	size  int // of a draw, in bytes
	draws [][]byte
}

func (s *firstSite) Append(b *chain.Batch) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.draws[b.Chain] = append(s.draws[b.Chain], b.Values[0][:b.Len*s.size]...)
	return nil
}

// warmupDraws returns the first warmup draws of a plan's chains.
func warmupDraws(t *testing.T, e engine.Engine, p *prepared.Sampler) [][]byte {
	t.Helper()
	program, err := chain.Compile(e, p.Run.Bundle, p.Run.Columns, p.Chain, p.Starts[:1])
	if err != nil {
		t.Fatal(err)
	}
	defer program.Close()
	if p.Chain.Kernel.Traits().Lockstep {
		return firstTrajectories(t, program, p)
	}
	w, err := program.NewWorker()
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	chains, sink := make([]*chain.Chain, p.Batch), &firstSite{draws: make([][]byte, p.Batch)}
	site := program.Sites()[0]
	sink.size = tensor.ParseDType(site.DType).Size() * tensor.NumElements(site.Shape)
	for i := range chains {
		chains[i] = program.NewChain(i, p.Starts[0])
	}
	if err := w.Advance(chains, chain.Goal{Warmup: 4, Draws: 1, Slice: time.Hour}, sink); err != nil {
		t.Fatal(err)
	}
	return sink.draws
}

// untilTrajectory runs the rounds of a lockstep warmup up to the first of trajectories, whose results it keeps.
type untilTrajectory struct {
	*chain.Rounds
	results [][]byte
}

func (u *untilTrajectory) Run(ctx context.Context, shared []float64, tasks [][]float64) ([][]float64, error) {
	results, err := u.Rounds.Run(ctx, shared, tasks)
	if program, _, _ := lockstep.ProgramOf(shared); err != nil || program != lockstep.Trajectory {
		return results, err
	}
	for _, r := range results {
		u.results = append(u.results, engine.Bytes(tensor.ArrayOf(tensor.F64, []int{len(r)}, r)))
	}
	return nil, io.EOF
}

// firstTrajectories is warmupDraws for a warmup that keeps no draws.
func firstTrajectories(t *testing.T, program *chain.Program, p *prepared.Sampler) [][]byte {
	t.Helper()
	rounds, err := program.NewRounds(1)
	if err != nil {
		t.Fatal(err)
	}
	defer rounds.Close()
	u := &untilTrajectory{Rounds: rounds}
	if _, _, err := program.WarmUp(t.Context(), chain.Ensemble{Chains: lockstep.MinChains, Starts: p.Starts[:1]}, u); !errors.Is(err, io.EOF) {
		t.Fatal(err)
	}
	return u.results
}

// TestDeviceForms runs the programs for GPUs and TPUs on the CPU plugin, and compares the first draws with those of the
// ordinary programs on wasm. make test-devices does so for all runs, and also runs those forms on wasm.
func TestDeviceForms(t *testing.T) {
	hosts, runs := map[string]func(testing.TB) engine.Engine{"plugin": open}, deviceRuns()
	if require.Required("devices") {
		hosts["wasm"] = func(testing.TB) engine.Engine { return wasm.Engine{} }
	} else {
		require.SlowXLA(t)
		runs = runs[:1]
	}
	for name, host := range hosts {
		t.Run(name, func(t *testing.T) {
			for _, r := range runs {
				t.Run(r.String(), func(t *testing.T) {
					e, p := host(t), r.plan(t, 8)
					want := warmupDraws(t, wasm.Engine{}, p)
					tolerance := 1e-6
					if r.kernel == "smc" { // its first draw follows all stages, whose trajectories amplify rounding
						tolerance = 1e-3
					}
					for _, platform := range devicePlatforms {
						compareDraws(t, platform, warmupDraws(t, standIn{e, platform}, p), want, tolerance)
					}
				})
			}
		})
	}
}

// compareDraws allows one chain to differ, because trajectories far from the posterior amplify rounding.
func compareDraws(t *testing.T, platform string, got, want [][]byte, tolerance float64) {
	t.Helper()
	var problems []string
	for i := range want {
		if len(want[i]) == 0 || len(got[i]) != len(want[i]) {
			t.Fatalf("%s: chain %d has %d bytes of draws, and %d on wasm", platform, i, len(got[i]), len(want[i]))
		}
		draws := tensor.Param{Name: "the draws", DType: tensor.F64, Shape: []int{len(want[i]) / 8}}
		problems = append(problems, agree(draws, got[i], want[i], tolerance))
	}
	if problems = slices.DeleteFunc(problems, func(s string) bool { return s == "" }); len(problems) > 1 {
		t.Errorf("%s: %d chains differ: %s", platform, len(problems), strings.Join(problems, "; "))
	}
}
