package engines

// This file has the engines' costs, which turn the static estimate of a program into a time.

import (
	"github.com/drey-sampler/drey/internal/compiler/workload"
	"github.com/drey-sampler/drey/internal/engine/xla"
)

// Costs are an engine's times, in seconds.
type Costs struct {
	Call      float64 // from the host, which waits for the result
	Kernel    float64 // a launch within a call
	Byte      float64 // read or written
	Operation float64 // an addition of single elements, in f64
	Product   float64 // a multiplication and addition within a product or a factorisation of matrices, in f64

	Operation32, Product32 float64 // the same in f32
}

// DeviceCosts are those of an H200. They stand for any device in decisions that must not depend on the machine. Measured: they
// give every step of NUTS in bench/gpu/records/step.jsonl within a factor of 2.5. Call is an estimate, and the products and f32
// follow from the card's peak rates.
var DeviceCosts = Costs{
	Call:        200e-6,
	Kernel:      50e-6 / 30,
	Byte:        1 / 4e12,
	Operation:   workload.PlainSeconds / 2500,
	Product:     1 / h200.F64,
	Operation32: workload.PlainSeconds / 2500, // sums by level and memory traffic take most of that time
	Product32:   1 / h200.F32,
}

// h200 has 132 multiprocessors at 1,980 MHz.
var h200 = xla.Peaks{F32: 33.5e12, F64: 16.7e12, Bytes: 4.8e12}

// wasmBound returns the static bound itself.
var wasmBound = Costs{Operation: workload.PlainSeconds, Product: workload.PlainSeconds}

// CoreCosts are the typical ones of wasm on one core. Measured: they give the gradients of nine of eleven models of bench/gpu
// within a factor of 2. Those of conjoint and hmm, whose arrays have short axes, take up to eight times as long.
var CoreCosts = Costs{
	Byte:        1 / 30e9,
	Operation:   workload.PlainSeconds / 32,
	Product:     workload.PlainSeconds / 48,
	Operation32: workload.PlainSeconds / 32,
	Product32:   workload.PlainSeconds / 48,
}

// emulationSlowdown is that of f64 on a device that has no such arithmetic. An estimate, which no TPU has confirmed.
const emulationSlowdown = 32

// CostsHere returns the costs of this machine's device for the engine with a name. Only a setting that the user has left to drey,
// as auto, may depend on them.
func CostsHere(name string) Costs {
	if Named(name).EmulatesF64 {
		return CardCosts(xla.Peaks{F32: h200.F32, F64: h200.F32 / emulationSlowdown, Bytes: h200.Bytes})
	}
	if name == xla.Prefix+"cuda" {
		if peaks, ok := xla.GPUPeaks(); ok {
			return CardCosts(peaks)
		}
	}
	return DeviceCosts
}

// CardCosts scales DeviceCosts by a card's peak rates. An operation takes an H200 several times as long as its arithmetic alone, so
// slow f64 counts only once it takes longer than the rest.
func CardCosts(p xla.Peaks) Costs {
	c := DeviceCosts
	c.Byte *= h200.Bytes / p.Bytes
	c.Operation32 *= max(h200.F32/p.F32, h200.Bytes/p.Bytes)
	c.Operation = max(c.Operation32, 1/p.F64)
	c.Product = 1 / p.F64
	c.Product32 = 1 / p.F32
	return c
}

// InF32 returns the costs of a program that computes in f32.
func (c Costs) InF32() Costs {
	c.Operation = c.Operation32
	c.Product = c.Product32
	return c
}

// Seconds returns the time of a program that is vectorised over some positions, without that of a call.
func (c Costs) Seconds(e workload.Estimate, positions int) float64 {
	n := float64(positions)
	operations := float64(c.Operation / workload.PlainSeconds * (e.Seconds - e.Products))
	products := float64(c.Product / workload.PlainSeconds * e.Products)
	memory := c.Byte * (e.SharedBytes + float64(n*e.Bytes))
	return float64(c.Kernel*e.Kernels) + max((operations+products)*n, memory)
}
