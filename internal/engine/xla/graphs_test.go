//go:build (linux || (darwin && cgo)) && (amd64 || arm64)

package xla

import (
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/require"
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/engine/xla/internal/pjrt"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// TestGraphFallback gives the CPU plugin the part of a GPU's. The probe passes there; with an option that the plugin
// refuses it fails, and programs still compile.
func TestGraphFallback(t *testing.T) {
	require.SlowXLA(t)
	opened, err := Open("cpu", Config{Programs: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	cpu := opened.(*Engine)
	if err := cpu.probeLoops(pjrt.CompileOptions()); err != nil {
		t.Errorf("the probe fails: %v", err)
	}
	defer func(o pjrt.Option) { deviceLoops = o }(deviceLoops)
	deviceLoops.Name = "xla_no_such_option"
	gpu := &Engine{connection: &connection{client: cpu.client, platform: "cuda"}, programs: cpu.programs}
	f, err := tensor.Trace("power", tensor.F64, []tensor.Param{{Name: "x", DType: tensor.F64}},
		func(v []tensor.Value) []tensor.Value { return []tensor.Value{v[0].Pow(v[0]).Log()} })
	if err != nil {
		t.Fatal(err)
	}
	_, text, err := Modules("tpu", f, engine.Options{}) // which also shows that XLA reads the TPU's barriers
	if err != nil || !strings.Contains(text, "optimization_barrier") {
		t.Fatalf("%v: %s", err, text)
	}
	x, err := gpu.programWithGraphs(text, nil)
	if err != nil || gpu.graphs.err == nil {
		t.Fatalf("compiling: %v; the probe: %v", err, gpu.graphs.err)
	}
	if err := x.Destroy(); err != nil {
		t.Error(err)
	}
}
