package client

import (
	"context"
	"fmt"
	"time"

	"github.com/drey-sampler/drey/pkg/transport"
)

// Put is where Submit's caller stores programs and data.
func (c *Client) Put() transport.Objects {
	return inputs{patient{c.transport.Objects(transport.Inputs)}}
}

// inputs are objects whose errors say what people can do.
type inputs struct{ transport.Objects }

func (i inputs) Put(ctx context.Context, data []byte) (transport.Digest, error) {
	name, err := i.Objects.Put(ctx, data)
	if err != nil && transport.KindOf(err) == transport.Unavailable && ctx.Err() == nil {
		err = fmt.Errorf("the cluster does not store it: is a coordinator's disk full? Its log says so. Make room there, and try again (%w)", inner(err))
	}
	return name, err
}

// outage is how long an object is put or fetched again: after the loss of a coordinator the others need some seconds.
const outage = 30 * time.Second

// patient are objects that outlast the loss of a coordinator.
type patient struct{ transport.Objects }

func (p patient) Put(ctx context.Context, data []byte) (name transport.Digest, err error) {
	err = insist(ctx, func() error {
		name, err = p.Objects.Put(ctx, data)
		return err
	})
	return name, err
}

func (p patient) Get(ctx context.Context, name transport.Digest, limit int64) (data []byte, err error) {
	err = insist(ctx, func() error {
		data, err = p.Objects.Get(ctx, name, limit)
		return err
	})
	return data, err
}

// insist calls f again while it fails for want of a server, for as long as an outage may take.
func insist(ctx context.Context, f func() error) error {
	var first time.Time // that it failed
	for pause := firstPause; ; pause = min(2*pause, lastPause) {
		err := f()
		if err == nil || transport.KindOf(err) != transport.Unavailable {
			return err
		}
		if first.IsZero() {
			first = time.Now()
		}
		if time.Since(first) > outage {
			return err
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return err
		}
	}
}
