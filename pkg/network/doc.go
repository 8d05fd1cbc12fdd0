// Package network embeds neural networks in models. It uses the layers of github.com/gomlx/gomlx, with weights that
// either have priors or are optimised. GoMLX builds its graph against a backend that records drey's operations, so a
// network becomes an ordinary part of the model's program.
//
// Programs that don't import this package do not link GoMLX.
package network
