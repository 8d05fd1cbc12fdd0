// Package tensor traces Go code into small, statically shaped tensor programs, in the manner of JAX. It defines values,
// operations, control flow over structs of values, and the resulting program, a Func.
//
// A program is built by calling Trace with a Go function. The function receives parameters as Values and computes with
// methods and functions of this package; each call records one instruction. Nothing is computed while tracing: an
// engine (internal/engine) compiles the Func, and package tensor/eval evaluates it directly.
//
// Shapes and dtypes are static. Operands are of type any: a Value, a Go number or bool, or a (nested) slice of numbers.
// Go numbers are weakly typed: they take the dtype of the other operand. Mixed operands are promoted as in NumPy, from
// Bool to integer to float. A Value built only from Go numbers belongs to no trace yet; it joins the first trace that
// uses it and takes that trace's float type.
//
// Misuse (wrong shapes or dtypes, a Value used outside the region that created it) panics with *Error, which Trace
// recovers and returns with the position in the caller's code.
package tensor
