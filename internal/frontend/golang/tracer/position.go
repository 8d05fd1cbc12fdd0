package tracer

import (
	"errors"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// Position is a line of a model's source.
type Position struct {
	File string `json:"file"`
	Line int    `json:"line"`
}

// remoteError is an error of the other process.
type remoteError struct {
	text     string
	position *Position
}

func (e *remoteError) Error() string { return e.text }

// PositionOf returns the position of the expression that an error is about, whichever process traced the model. It
// returns nil for other errors, and for those that name their site.
func PositionOf(err error) *Position {
	if remote := new(remoteError); errors.As(err, &remote) {
		return remote.position
	}
	if e := new(tensor.Error); errors.As(err, &e) && e.Site == "" && e.File != "" {
		return &Position{e.File, e.Line}
	}
	return nil
}
