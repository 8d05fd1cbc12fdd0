package client

import (
	"context"
	"fmt"
	"time"

	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/pkg/transport"
)

// Put returns the object store to which Submit's caller uploads programs and data.
func (c *Client) Put() transport.Objects {
	return inputs{retryingObjects{c.transport.Objects(transport.Inputs)}}
}

// inputs wraps an object store to add advice to its errors.
type inputs struct{ transport.Objects }

func (i inputs) Put(ctx context.Context, data []byte) (transport.Digest, error) {
	name, err := i.Objects.Put(ctx, data)
	if err != nil && transport.KindOf(err) == transport.Unavailable && ctx.Err() == nil {
		err = fmt.Errorf("the cluster does not store it: is a coordinator's disk full? Its log says so. Make room there, and try again (%w)", inner(err))
	}
	return name, err
}

// outageTimeout is how long an upload or download is retried. After a coordinator fails, the others need a few seconds
// to recover.
const outageTimeout = 30 * time.Second

// retryingObjects wraps an object store to survive the loss of a coordinator.
type retryingObjects struct{ transport.Objects }

func (p retryingObjects) Put(ctx context.Context, data []byte) (name transport.Digest, err error) {
	err = retry(ctx, func() error {
		name, err = p.Objects.Put(ctx, data)
		return err
	})
	return name, err
}

func (p retryingObjects) Get(ctx context.Context, name transport.Digest, limit int64) (data []byte, err error) {
	err = retry(ctx, func() error {
		data, err = p.Objects.Get(ctx, name, limit)
		return err
	})
	return data, err
}

// retry calls f again while it fails with Unavailable, for up to outageTimeout.
func retry(ctx context.Context, f func() error) error {
	var first time.Time // time of the first failure
	for pause := minBackoff; ; pause = min(2*pause, maxBackoff) {
		err := f()
		if err == nil || transport.KindOf(err) != transport.Unavailable {
			return err
		}
		if first.IsZero() {
			first = time.Now()
		}
		if time.Since(first) > outageTimeout {
			return err
		}
		if concurrent.Sleep(ctx, pause) != nil {
			return err
		}
	}
}
