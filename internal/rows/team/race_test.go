package team

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drey-sampler/drey/internal/execute/task"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/rows/pass"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// rowCounter counts the rows of a table.
type rowCounter struct{}

func init() { pass.Register(&rowCounter{}) }

func (*rowCounter) Open() (func(*shards.Shard) (int, error), func() error, error) {
	return func(x *shards.Shard) (int, error) { return x.Rows, nil }, nil, nil
}

func (*rowCounter) Merge(earlier, next int) int { return earlier + next }

type directPeer struct{ *Team }

func (p directPeer) Call(ctx context.Context, request []byte) ([]byte, error) {
	return p.Serve(ctx, request)
}

// slowOrigin is a table whose shards take some time to read.
type slowOrigin struct {
	shards.Table
	takes time.Duration
}

func (o slowOrigin) Read(ctx context.Context, i int) (*shards.Shard, error) {
	if err := concurrent.Sleep(ctx, o.takes); err != nil {
		return nil, err
	}
	return o.Table.Read(ctx, i)
}

// machine is how a member of a team behaves.
type machine struct {
	weight  int
	isWarm  bool          // it has all shards on its disk
	loading time.Duration // of a shard
	delay   time.Duration // of each assignment
}

// TestDeadlines checks who is overdue in a first pass, and how long the pass takes. The first machine makes it.
func TestDeadlines(t *testing.T) {
	const (
		count = 9
		rows  = count * shards.Size
		hangs = 24 * time.Hour
	)
	plain, err := shards.Of([]dataset.Column{{Name: "x", DType: tensor.F64, Shape: []int{rows}, Bytes: make([]byte, 8*rows)}})
	if err != nil {
		t.Fatal(err)
	}
	healthy, warm := machine{weight: 1, delay: time.Second}, machine{weight: 1, delay: time.Second, isWarm: true}
	hanging, loading := machine{weight: 1, loading: hangs}, machine{weight: 1, loading: 10 * time.Second}
	for name, c := range map[string]struct {
		machines []machine
		overdue  []int
		within   time.Duration
	}{
		"a peer hangs":                 {[]machine{warm, warm, hanging}, []int{2}, 30 * time.Second},
		"both peers hang":              {[]machine{healthy, hanging, hanging}, []int{1, 2}, 30 * time.Second},
		"all with a part hang":         {[]machine{{}, hanging, hanging}, []int{1, 2}, 6 * time.Minute},
		"only a peer has to load":      {[]machine{warm, warm, loading}, nil, 30 * time.Second},
		"a peer loads far more slowly": {[]machine{healthy, healthy, loading}, []int{2}, 25 * time.Second},
		"one is far quicker":           {[]machine{{weight: 1, delay: 10 * time.Second}, {weight: 1, delay: 40 * time.Second}, {weight: 1, delay: 40 * time.Second}}, nil, 80 * time.Second},
		"only this one has to load":    {[]machine{loading, warm, warm}, nil, 30 * time.Second},
		"this one is late":             {[]machine{{weight: 1, delay: 25 * time.Second}, warm, warm}, []int{0}, 25 * time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			var members []Member
			overdue := make(chan int, len(c.machines))
			lost := func(peer task.Caller, err error) {
				if err != task.ErrOverdue {
					t.Errorf("%s: %v", name, err)
				}
				overdue <- slices.IndexFunc(members, func(m Member) bool { return m.Peer == peer })
			}
			for _, m := range c.machines {
				table, err := shards.Cache(slowOrigin{plain, m.loading}, t.TempDir())
				if err == nil && m.isWarm {
					err = shards.Load(t.Context(), table, 0, count)
				}
				if err != nil {
					t.Fatal(err)
				}
				defer table.Close()
				team := New(table, 1, lost)
				team.Before = func(ctx context.Context, _ int) error { return concurrent.Sleep(ctx, m.delay) }
				members = append(members, Member{Peer: directPeer{team}, Weight: m.weight})
			}
			team := members[0].Peer.(directPeer).Team
			members[0].Peer = nil
			team.Late = func() { overdue <- 0 }
			team.Use(members)
			began := time.Now()
			if n, err := pass.Reduce(t.Context(), team, pass.Options{}, &rowCounter{}); n != rows || err != nil {
				t.Fatalf("%s: %d rows, error %v", name, n, err)
			}
			var got []int
			for len(overdue) > 0 {
				got = append(got, <-overdue)
			}
			if slices.Sort(got); !slices.Equal(got, c.overdue) || time.Since(began) > c.within {
				t.Errorf("%s: %v are overdue, and the pass takes %v; want %v and %v", name, got, time.Since(began), c.overdue, c.within)
			}
		})
	}
}
