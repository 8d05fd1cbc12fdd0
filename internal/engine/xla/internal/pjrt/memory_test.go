//go:build (linux || (darwin && cgo)) && (amd64 || arm64)

package pjrt

import (
	"errors"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// sortedOuter sorts the outer product of a vector with itself, which must be stored, and returns a column over its argument.
const sortedOuter = `module {
  func.func public @main(%x: tensor<Nxf64> {tf.aliasing_output = 0 : i32}) -> tensor<Nxf64> {
    %0 = stablehlo.broadcast_in_dim %x, dims = [0] : (tensor<Nxf64>) -> tensor<NxNxf64>
    %1 = stablehlo.broadcast_in_dim %x, dims = [1] : (tensor<Nxf64>) -> tensor<NxNxf64>
    %2 = stablehlo.multiply %0, %1 : tensor<NxNxf64>
    %3 = "stablehlo.sort"(%2) ({
    ^bb0(%a: tensor<f64>, %b: tensor<f64>):
      %less = stablehlo.compare LT, %a, %b : (tensor<f64>, tensor<f64>) -> tensor<i1>
      stablehlo.return %less : tensor<i1>
    }) {dimension = 1 : i64} : (tensor<NxNxf64>) -> tensor<NxNxf64>
    %4 = stablehlo.slice %3 [0:N, 0:1] : (tensor<NxNxf64>) -> tensor<Nx1xf64>
    %5 = stablehlo.reshape %4 : (tensor<Nx1xf64>) -> tensor<Nxf64>
    return %5 : tensor<Nxf64>
  }
}`

// TestMemory checks the plan of a program whose arrays are known, also after it was loaded from its serialised form.
func TestMemory(t *testing.T) {
	c := client(t)
	compiled, err := c.Compile([]byte(strings.ReplaceAll(sortedOuter, "N", "100")), CompileOptions())
	if err != nil {
		t.Fatal(err)
	}
	code, err := compiled.Serialize()
	if err != nil {
		t.Fatal(err)
	}
	loaded, err := c.Deserialize(code)
	if err != nil {
		t.Fatal(err)
	}
	for _, x := range []*Executable{compiled, loaded} {
		m, err := x.Memory()
		if err != nil || m.Arguments != 800 || m.Outputs != 800 || m.Aliased != 800 || m.Temporary < 80000 || m.Temporary > 2*80000 {
			t.Errorf("memory %+v, %v; want a vector of 800 bytes and a matrix of 80000", m, err)
		}
		if got := m.Bytes(); got != 800+m.Temporary {
			t.Errorf("%d bytes in all of %+v", got, m)
		}
		_ = x.Destroy()
	}
}

// TestOutOfMemory runs a program whose 200 TB exceed the address space.
func TestOutOfMemory(t *testing.T) {
	x, err := client(t).Compile([]byte(strings.ReplaceAll(sortedOuter, "N", "5000000")), CompileOptions())
	if err != nil {
		t.Fatal(err)
	}
	defer x.Destroy()
	vector := []tensor.Param{{DType: tensor.F64, Shape: []int{5000000}}}
	k, err := x.NewCall(vector, vector, []engine.Donation{{In: 0, Out: 0}})
	if err != nil {
		t.Fatal(err)
	}
	defer k.Destroy()
	if err := k.Run(); !errors.Is(err, engine.ErrOutOfMemory) {
		t.Errorf("error %v, want one that is engine.ErrOutOfMemory", err)
	}
}
