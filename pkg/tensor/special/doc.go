// Package special implements special functions as tensor programs. They use only operations that every engine supports,
// so they are differentiable and give bit-identical results on all engines.
package special
