package sink

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"github.com/drey-sampler/drey/internal/cluster/worker"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// CheckpointsFile is the only file of a download with transport.Excerpt.Checkpoints. It holds Checkpoints.
const CheckpointsFile = "checkpoints.json"

// Checkpoints are the last states of a run's chains.
type Checkpoints struct {
	Packs    [][]byte `json:"packs"`              // an encoded transport.Content with the states after each pack's last block
	Decision []byte   `json:"decision,omitempty"` // see View.LastDecision
}

// ReadCheckpoints returns the checkpoints in a run's directory, which does not have the decision.
func ReadCheckpoints(dir string) (c Checkpoints, err error) {
	r, err := store.Open(dir)
	if err != nil {
		return c, err
	}
	defer func() { err = errors.Join(err, r.Close()) }()
	for pack := range r.Packs() {
		if r.Blocks(pack) == 0 {
			return c, fmt.Errorf("pack %d has not started", pack)
		}
		last, err := r.Block(pack, r.Blocks(pack)-1)
		if err != nil {
			return c, err
		}
		state := last.State
		if last.Cut {
			if state, err = stateOfPartialBlock(last); err != nil {
				return c, err
			}
		}
		c.Packs = append(c.Packs, state)
	}
	return c, nil
}

// stateOfPartialBlock returns the states in which a stopped run left a pack's chains, encoded like those of a whole block.
func stateOfPartialBlock(b store.Block) ([]byte, error) {
	cut, err := worker.DecodeCut(b.State)
	if err != nil {
		return nil, err
	}
	for _, state := range cut.Content.States {
		if len(state.Bytes) == 0 {
			return nil, fmt.Errorf("a chain of pack %d has not started", b.Pack)
		}
	}
	return transport.Encode(cut.Content)
}

// ExportCheckpoints stores a run's CheckpointsFile as objects, for transport.Pull.
func (s *Sink) ExportCheckpoints(ctx context.Context, l View, run transport.RunID, objects transport.Objects) ([]transport.File, error) {
	if err := s.catchUp(ctx, l, run); err != nil {
		return nil, err
	}
	c, err := ReadCheckpoints(s.cfg.Path(run))
	if err != nil {
		return nil, err
	}
	if c.Decision, err = l.LastDecision(ctx, run); err != nil {
		return nil, err
	}
	return transport.PutFile(ctx, objects, CheckpointsFile, func(w io.Writer) error { return json.NewEncoder(w).Encode(c) })
}
