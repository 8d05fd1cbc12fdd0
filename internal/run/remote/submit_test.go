package remote

import (
	"context"
	"errors"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/auth"
	"github.com/drey-sampler/drey/internal/cluster/client"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/execute/task"
	"github.com/drey-sampler/drey/internal/sampler/dispatch"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/version/build"
	"github.com/drey-sampler/drey/pkg/transport"
)

func TestUntrustedKeyIsRefusedBeforeTheFit(t *testing.T) {
	m := slowModel(t)
	synctest.Test(t, func(t *testing.T) {
		trusted, other := must(auth.NewSigningKey()), must(auth.NewSigningKey())
		_, public, err := trusted.PEM()
		c := startCluster(t, nil)
		c.depose()
		c.verify = must(auth.ParseRoot(must(public, err))).Verify
		c.lead()
		if err := must(client.New(c.connect(), "trusted", trusted)).MaySubmit(t.Context()); err != nil || c.stored() > 0 {
			t.Errorf("a trusted key: %v, and %d runs", err, c.stored())
		}
		for name, key := range map[transport.PartyID]*auth.SigningKey{"none": nil, "other": other} {
			before := compiled.Evaluations()
			s := Submission{Config: plan.DefaultConfig(), Model: m, Terms: dispatch.DefaultClusterOptions()}
			_, _, err := Submit(t.Context(), must(client.New(c.connect(), name, key)), s)
			if n := compiled.Evaluations() - before; transport.KindOf(err) != transport.Refused || n > 0 {
				t.Errorf("%s: %v after %d evaluations", name, err, n)
			}
		}
	})
}

func TestSubmitterIsToldThatItReadsTheRows(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, nil)
		jobs, said := c.runner(), ""
		jobs.isSurvey, jobs.notice = true, func(line string) { said = line }
		for _, reason := range []string{"the cluster has no worker", "the worker old has another version"} {
			err := jobs.Run(t.Context(), task.Spec{Kind: task.Pass, Args: new(0)}, new(string))
			if !errors.Is(err, task.ErrDeclined) || !strings.Contains(said, reason) {
				t.Errorf("%v with the notice %q, want %q", err, said, reason)
			}
			if reason == "the cluster has no worker" {
				c.addWorker("old", "v0.0.1", 1, nil)
			}
		}
	})
}

// late delays the use of objects that have been stored: requests, blocks and downloads.
type late struct {
	transport.Transport
	by       time.Duration
	requests *atomic.Int64
}

func (l late) Request(ctx context.Context, e transport.Envelope) ([]byte, error) {
	l.requests.Add(1)
	time.Sleep(l.by)
	defer time.Sleep(l.by)
	return l.Transport.Request(ctx, e)
}

func (l late) Publish(ctx context.Context, e transport.Envelope) error {
	if e.Subject.Channel == transport.Draws {
		time.Sleep(l.by)
	}
	return l.Transport.Publish(ctx, e)
}

func (l late) Drop(ctx context.Context, b transport.Bucket, name transport.Digest, before time.Time) error {
	return transport.Drop(ctx, l.Transport, b, name, before)
}

func (l late) Idle(ctx context.Context, b transport.Bucket, before time.Time) ([]transport.Digest, error) {
	return transport.Idle(ctx, l.Transport, b, before)
}

// TestEqualJobs has two users submit jobs with the same arguments and the same result, which are therefore the same objects.
// At one lag or another, the first job ends while the second is between storing each of them and using it.
func TestEqualJobs(t *testing.T) {
	const latency = 200 * time.Millisecond
	large := make([]byte, transport.MaxInline+1)
	for lag := time.Duration(0); lag < 9*latency; lag += latency * 3 / 4 {
		synctest.Test(t, func(t *testing.T) {
			c := startCluster(t, nil)
			c.latency = latency
			c.depose()
			c.lead()
			for _, name := range []string{"a", "b"} {
				c.addWorker(name, build.Drey(), 1, func(context.Context, task.Call) (any, error) { return &large, nil })
			}
			var users sync.WaitGroup
			for _, name := range []transport.PartyID{"ann", "bob"} {
				jobs := c.runner()
				jobs.conn = must(client.New(c.connect(), name, nil))
				users.Go(func() {
					began := time.Now()
					err := jobs.Run(t.Context(), task.Spec{Kind: task.Pass, Args: new(0)}, new([]byte))
					if took := time.Since(began); err != nil || took > 20*time.Second {
						t.Errorf("lag %v: %s has %v after %v of virtual time", lag, name, err, took)
					}
				})
				time.Sleep(lag)
			}
			users.Wait()
			if lag > 0 {
				return
			}
			time.Sleep(61 * time.Second)
			if left := must(transport.Idle(t.Context(), c.connect(), transport.Results, time.Now())); len(left) > 0 {
				t.Errorf("%d results are left after a minute", len(left))
			}
		})
	}
}
