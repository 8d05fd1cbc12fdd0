package pass_test

import (
	"context"
	"errors"
	"reflect"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/internal/execute/task"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/rows/pass"
	"github.com/drey-sampler/drey/internal/rows/team"
)

func must[T any](x T, err error) T {
	if err != nil {
		panic(err)
	}
	return x
}

// machine is a member of a team, with a cache of its own.
type machine struct {
	*team.Team
	cache  *shards.Cached
	calls  atomic.Int64
	diesAt int64        // the first call whose reply is lost; 0 for none
	bytes  atomic.Int64 // of its replies
}

func (m *machine) Call(ctx context.Context, request []byte) ([]byte, error) {
	reply, err := m.Serve(ctx, request)
	if n := m.calls.Add(1); m.diesAt > 0 && n >= m.diesAt {
		return nil, errors.New("it was killed")
	}
	m.bytes.Add(int64(len(reply)))
	return reply, err
}

// newTeam returns machines with the given weights, of which the first makes the passes, and the count of lost peers.
func newTeam(t *testing.T, origin shards.Table, weights ...int) ([]*machine, *atomic.Int64) {
	var machines []*machine
	var members []team.Member
	lost := new(atomic.Int64)
	for _, w := range weights {
		m := &machine{cache: must(shards.Cache(origin, t.TempDir()))}
		m.Team = team.New(m.cache, w, func(task.Caller, error) { lost.Add(1) })
		t.Cleanup(func() { must(0, errors.Join(m.Free(), m.cache.Close())) })
		machines = append(machines, m)
		members = append(members, team.Member{Peer: m, Weight: w, Threads: w})
	}
	members[0].Peer = nil
	machines[0].Use(members)
	return machines, lost
}

// firstBytes lists the first bytes of each shard, and fails at one of them.
type firstBytes struct{ FailsAt int }

func init() { pass.Register(&firstBytes{}) }

func (m *firstBytes) Open() (func(*shards.Shard) ([]byte, error), func() error, error) {
	return func(x *shards.Shard) ([]byte, error) {
		if x.First/shards.Size == m.FailsAt {
			return nil, errors.New("an invalid row")
		}
		return slices.Clone(x.Columns[0].Bytes[:8]), nil
	}, nil, nil
}

func (*firstBytes) Merge(earlier, next []byte) []byte { return append(earlier, next...) }

// everyPass returns the results of each kind of pass.
func everyPass(t *testing.T, table shards.Table) (out []any) {
	ctx, last := t.Context(), shards.Count(table)-1
	out = append(out, must(pass.Reduce(ctx, table, pass.Options{}, &firstBytes{FailsAt: -1})))
	h := must(pass.Local(wasm.Engine{}, regression(t, shards.Size), table, 2))
	defer h.Close()
	at := [][]float64{{0.1, -1}, {2, 0.3}}
	for order := pass.Value; order <= pass.Gradient; order++ {
		out = append(out, must(h.Sums(ctx, order, at)))
	}
	out = append(out, must(h.Some(ctx, pass.Gradient, at, []int{last, last / 2, 0})))
	rows := []int{shards.Rows(table) - 1, 0, shards.Rows(table) / 2, 0}
	var picked [][]byte
	for _, size := range shards.RowSizes(table) {
		picked = append(picked, make([]byte, size*len(rows)))
	}
	must(0, table.(shards.Picker).Pick(ctx, rows, picked))
	return append(out, picked)
}

func TestParallelTeamsHaveTheSameBits(t *testing.T) {
	for _, count := range []int{1, 2, 3, 13} {
		columns, _ := data((count-1)*shards.Size+5, []float64{0, 0})
		origin := table(t, columns)
		want := everyPass(t, origin)
		for _, weights := range [][]int{{1}, {1, 1, 1}, {3, 1, 2, 1}} {
			machines, lost := newTeam(t, origin, weights...)
			if got := everyPass(t, machines[0].Team); !reflect.DeepEqual(got, want) || lost.Load() > 0 {
				t.Errorf("%d shards, weights %v: %d peers lost; got %v, want %v", count, weights, lost.Load(), got, want)
			}
			for i, r := range team.Divide(count, weights) {
				if n := machines[i].cache.Stored(); n != r.Until-r.From {
					t.Errorf("%d shards, weights %v: machine %d has %d on its disk, and owns %v", count, weights, i, n, r)
				}
			}
		}
	}
}

// TestPeerKilledInAnyCall kills a peer in its first call, then in its second, and so on.
func TestPeerKilledInAnyCall(t *testing.T) {
	const count = 15
	columns, _ := data(count*shards.Size-5, []float64{0, 0})
	origin := table(t, columns)
	want := everyPass(t, origin)
	for call := int64(1); ; call++ {
		machines, lost := newTeam(t, origin, 1, 1, 1)
		machines[1].diesAt = call
		if got := everyPass(t, machines[0].Team); !reflect.DeepEqual(got, want) {
			t.Errorf("killed in call %d: got %v, want %v", call, got, want)
		}
		if n := machines[0].cache.Stored(); n > team.Divide(count, []int{1, 1})[0].Until {
			t.Errorf("killed in call %d: the requester has taken over %d shards", call, n)
		}
		if lost.Load() == 0 {
			if int(call) <= len(want) {
				t.Errorf("%d calls for %d passes", call-1, len(want))
			}
			return
		}
	}
}

// TestUnwantedPass: a run is cancelled before its shards are assigned.
func TestUnwantedPass(t *testing.T) {
	columns, _ := data(5, []float64{0, 0})
	synctest.Test(t, func(t *testing.T) {
		own := team.New(table(t, columns), 1, nil)
		cancelled := time.Now().Add(time.Minute)
		own.Wanted = func() bool { return time.Now().Before(cancelled) }
		if err := own.Pick(t.Context(), []int{0}, nil); !errors.Is(err, context.Canceled) || own.Wanted() {
			t.Errorf("%v after the cancellation: got %v", time.Since(cancelled), err)
		}
	})
}

func TestErrorInAPeersShard(t *testing.T) {
	columns, _ := data(3*shards.Size, []float64{0, 0})
	machines, _ := newTeam(t, table(t, columns), 1, 1, 1)
	_, err := pass.Reduce(t.Context(), machines[0].Team, pass.Options{}, &firstBytes{FailsAt: 2})
	if err == nil || err.Error() != "an invalid row" {
		t.Errorf("got %v", err)
	}
}

// TestPeersSendSubtrees: a peer with 8 aligned shards sends one sum.
func TestPeersSendSubtrees(t *testing.T) {
	columns, _ := data(16*shards.Size, []float64{0, 0})
	machines, _ := newTeam(t, table(t, columns), 1, 1)
	h := must(pass.Local(wasm.Engine{}, regression(t, shards.Size), machines[0].Team, 1))
	defer h.Close()
	must(h.Sums(t.Context(), pass.Gradient, [][]float64{{1, 2}}))
	if n, one := machines[1].bytes.Load(), int64(8*(1+2)); n < one || n >= 2*one {
		t.Errorf("%d bytes, where a sum has %d", n, one)
	}
}

func TestProgress(t *testing.T) {
	columns, _ := data(5*shards.Size, []float64{0, 0})
	var p pass.Progress
	var last string
	o := pass.Options{Label: "reading", Threads: 1}
	must(0, pass.Fold(p.Attach(t.Context()), table(t, columns), o, &firstBytes{FailsAt: -1}, func(int, []byte) error {
		last = p.Below("planning")
		return nil
	}))
	if last != "planning\npass 1, reading: 4 of 5 shards" || p.String() != "" {
		t.Errorf("during the pass %q, and after it %q", last, p.String())
	}
}

// TestPeerJoinsAPass adds a peer while this machine works alone on the first shards of a pass.
func TestPeerJoinsAPass(t *testing.T) {
	const count = 12
	columns, _ := data(count*shards.Size-5, []float64{0, 0})
	origin := table(t, columns)
	want := must(pass.Reduce(t.Context(), origin, pass.Options{}, &firstBytes{FailsAt: -1}))
	machines, lost := newTeam(t, origin, 1, 1)
	own := machines[0]
	own.Use([]team.Member{{Weight: 1}})
	own.Before = func(context.Context, int) error {
		own.Before = nil
		own.Use([]team.Member{{Weight: 1}, {Peer: machines[1], Weight: 1}})
		return nil
	}
	got := must(pass.Reduce(t.Context(), own.Team, pass.Options{}, &firstBytes{FailsAt: -1}))
	if !reflect.DeepEqual(got, want) || lost.Load() > 0 {
		t.Errorf("%d peers lost; got %v, want %v", lost.Load(), got, want)
	}
	for i, m := range machines {
		if n := m.cache.Stored(); n != count/2 {
			t.Errorf("machine %d has read %d of %d shards", i, n, count)
		}
	}
}
