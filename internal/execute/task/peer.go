package task

// This file has what all calls between workers share: those of a pass over rows, and those of a pool of tasks.

import (
	"context"
	"errors"
)

// A Caller reaches the server of the same table or function on another machine of the same version.
type Caller interface {
	// Call returns the result of its Serve. It waits for a slow machine, and fails if the machine does.
	Call(ctx context.Context, request []byte) ([]byte, error)
}

// The reasons for dropping a machine that answers.
var (
	ErrOverdue   = errors.New("it takes far longer than the others")
	ErrMalformed = errors.New("the reply does not match the request")
)

// LateFactor is how many times as long as the others a machine may take before it is overdue. It is well beyond noise.
const LateFactor = 4

// Ask sends a request to a peer and decodes its reply. Both are pointers to plain values.
func Ask(ctx context.Context, peer Caller, request, reply any) error {
	text, err := Marshal(request)
	if err != nil {
		return err
	}
	if text, err = peer.Call(ctx, text); err != nil {
		return err
	}
	return Encoded{Body: text}.Decode(reply)
}
