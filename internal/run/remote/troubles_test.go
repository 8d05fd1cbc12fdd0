package remote

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/worker"
	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/internal/execute/task"
	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/rows/pass"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/internal/system/trouble"
	"github.com/drey-sampler/drey/internal/version/build"
	"github.com/drey-sampler/drey/pkg/transport"
)

// shardCounter counts the shards of a table.
type shardCounter struct{}

func init() { pass.Register(&shardCounter{}) }

func (*shardCounter) Open() (func(*shards.Shard) (int, error), func() error, error) {
	return func(*shards.Shard) (int, error) { return 1, nil }, nil, nil
}

func (*shardCounter) Merge(earlier, next int) int { return earlier + next }

const tableFiles = 4

// surveyJob returns a function that has the cluster count the shards of a shared folder, as the survey would.
func (c *testCluster) surveyJob() func() error {
	dir := c.t.TempDir()
	for i := range tableFiles {
		must(0, os.WriteFile(filepath.Join(dir, string(rune('a'+i))+".csv"), []byte("x\n1.5\n"), 0o644))
	}
	source := must(shards.Share(must(datafile.Options{}.LocalObjects(dir)), dir))
	own := shards.Unencoded(shards.PartsOf(must(source.OpenFiles(c.t.Context()))))
	return func() error {
		jobs := c.runner()
		jobs.notice = func(line string) { c.t.Error(line) } // that the submitter makes the pass
		n, err := pass.Reduce(c.t.Context(), &pass.Remote{Table: own, Source: source, Jobs: jobs}, pass.Options{}, &shardCounter{})
		if err == nil && n != shards.Count(own) {
			c.t.Errorf("%d of %d shards", n, shards.Count(own))
		}
		return err
	}
}

// addSharer adds a worker that calls before ahead of its work on rows. It returns the count of the jobs that the worker begins.
func (c *testCluster) addSharer(name string, slots int, before func(context.Context) error) *atomic.Int64 {
	link, jobs := c.connect(), new(atomic.Int64)
	cfg := worker.Config{
		Name:    transport.PartyID(name),
		Version: build.Drey(),
		Slots:   slots,
		Engine:  wasm.Engine{},
		Share:   true,
		Compute: func(ctx context.Context, call task.Call) (any, error) {
			jobs.Add(1)
			return Compute(ctx, call)
		},
		BeforeShards: func(ctx context.Context, _ int) error { return before(ctx) },
		Log:          slog.New(slog.DiscardHandler),
	}
	c.start(func(ctx context.Context) error { return worker.Run(ctx, link, cfg) })
	return jobs
}

var errNoBucket = trouble.Mark(trouble.Storage, "can't reach s3://team", errors.New("the server sent nothing"))

// TestTroubleIsRemembered: the worker with the most slots takes five seconds to find that it can't read the rows. Only the first of
// several jobs waits for that.
func TestTroubleIsRemembered(t *testing.T) {
	const timeout, jobs = 5 * time.Second, 6
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, nil)
		begun := c.addSharer("cut", 4, func(ctx context.Context) error { return errors.Join(errNoBucket, concurrent.Sleep(ctx, timeout)) })
		c.addSharer("a", 1, func(context.Context) error { return nil })
		survey := c.surveyJob()
		for i := range jobs {
			begin := time.Now()
			if err := survey(); err != nil || (time.Since(begin) < timeout) != (i > 0) {
				t.Errorf("job %d took %v; error %v", i, time.Since(begin), err)
			}
		}
		if begun.Load() != 1 {
			t.Errorf("the worker in trouble began %d jobs", begun.Load())
		}
		workers := must(c.conn.Workers(t.Context()))
		if workers[0].Note != "" || workers[1].Note != "left out: can't reach s3://team" {
			t.Errorf("the workers are %+v", workers)
		}
	})
}

// TestJobInOutage checks that a job survives 100 s in which no worker can read, and that it then fails with their causes.
func TestJobInOutage(t *testing.T) {
	for _, length := range []time.Duration{100 * time.Second, time.Hour} {
		synctest.Test(t, func(t *testing.T) {
			c := startCluster(t, nil)
			begin := time.Now()
			for _, name := range []string{"a", "b"} {
				c.addSharer(name, 1, func(context.Context) error {
					if time.Since(begin) < length {
						return errNoBucket
					}
					return nil
				})
			}
			err := c.surveyJob()()
			took := time.Since(begin)
			if length < 2*time.Minute {
				if err != nil || took > length+10*time.Second {
					t.Errorf("the job took %v; error %v", took, err)
				}
				return
			}
			named := err != nil && strings.Contains(err.Error(), "a: can't reach") && strings.Contains(err.Error(), "b: can't reach")
			if !named || trouble.Of(err) == nil || took < 2*time.Minute || took > 140*time.Second {
				t.Errorf("after %v: %v", took, err)
			}
		})
	}
}
