package team

// This file serves a machine's part of the passes of a Team.

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"

	"github.com/drey-sampler/drey/internal/execute/task"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/rows/pass"
)

type requestKind int

const (
	mapShards  requestKind = iota // the results are those of a pass.Mapper, one for each shard
	sumShards                     // the sums of Nodes
	sumEach                       // the same, with a node for each shard
	pickRows                      // the columns of some rows
	askLoading                    // reply.IsLoading
)

// request is a member's task.
type request struct {
	Kind     requestKind
	List     []int // of shards, or of rows
	Function pass.Function

	Order     pass.Order
	Positions [][]byte   // as in pass.Query
	Owned     pass.Range // the shards from which rows will be picked
}

type reply struct {
	NeedsFunction bool // repeat the request with Function.Body
	IsLoading     bool // see Team.isLoading
	Results       [][]byte
	Nodes         []pass.Node
}

// openFunctions is how many functions stay compiled, since a search alternates between a few. A resource bound.
const openFunctions = 3

type server struct {
	table   shards.Table
	threads int
	common  *pass.Holder // see Share; may be nil

	mu     sync.Mutex     // serializes passes, each of which uses all threads; guards the field below
	opened []openFunction // the most recently used is last
}

type openFunction struct {
	key       pass.Function // without Body
	io.Closer               // a *pass.Holder or a pass.Mapping
}

// Serve answers a peer's call. It may panic on a malformed one.
func (t *Team) Serve(ctx context.Context, text []byte) ([]byte, error) {
	var q request
	if err := (task.Encoded{Body: text}).Decode(&q); err != nil {
		return nil, err
	}
	if q.Kind == askLoading {
		return task.Marshal(&reply{IsLoading: t.isLoading(ctx, nil)})
	}
	var r *reply
	err := t.work(ctx, q.shardCount(), func() (err error) {
		r, err = t.server.serve(ctx, &q)
		return err
	})
	if err != nil {
		return nil, err
	}
	return task.Marshal(r)
}

// Free frees the team's compiled functions and the shards in memory. It stays usable.
func (t *Team) Free() error {
	s := &t.server
	s.mu.Lock()
	defer s.mu.Unlock()
	if cache := shards.CacheOf(s.table); cache != nil {
		cache.Evict()
	}
	if s.common != nil {
		return errors.Join(s.common.Keep(nil), s.trim(0))
	}
	return s.trim(0)
}

func (s *server) serve(ctx context.Context, q *request) (*reply, error) {
	if q.Kind == pickRows {
		return s.pick(ctx, q)
	}
	if q.Function.Type == "" && s.common != nil { // without the lock, so that the requests of several peers share a scan
		return sum(ctx, s.common, q)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	f, err := s.open(q.Function)
	if err != nil {
		return nil, err
	}
	switch f := f.(type) {
	case *pass.Holder:
		return sum(ctx, f, q)
	case pass.Mapping:
		results, err := f.Encoded(ctx, q.List)
		return &reply{Results: results}, err
	}
	return &reply{NeedsFunction: true}, nil
}

func sum(ctx context.Context, h *pass.Holder, q *request) (*reply, error) {
	nodes, sums, err := h.Partial(ctx, &pass.Query{Order: q.Order, Positions: q.Positions, List: q.List, Each: q.Kind == sumEach})
	return &reply{Results: sums, Nodes: nodes}, err
}

// open returns a function, or nil if its body is needed.
func (s *server) open(f pass.Function) (opened io.Closer, err error) {
	known := slices.IndexFunc(s.opened, func(o openFunction) bool { return o.key.Type == f.Type && o.key.Digest == f.Digest })
	switch {
	case known >= 0:
		opened = s.opened[known].Closer
		s.opened = slices.Delete(s.opened, known, known+1)
	case f.Body == nil:
		return nil, nil
	default:
		if opened, err = f.Open(s.table, s.threads); err != nil {
			return nil, err
		}
	}
	f.Body = nil
	s.opened = append(s.opened, openFunction{key: f, Closer: opened})
	return opened, s.trim(openFunctions)
}

// trim closes all but the latest n functions.
func (s *server) trim(n int) (err error) {
	for len(s.opened) > n {
		err = errors.Join(err, s.opened[0].Close())
		s.opened = slices.Delete(s.opened, 0, 1)
	}
	return err
}

func (s *server) pick(ctx context.Context, q *request) (*reply, error) {
	table, ok := s.table.(shards.Picker)
	if !ok {
		return nil, fmt.Errorf("%T cannot read individual rows", s.table)
	}
	if err := shards.Load(ctx, table, q.Owned.From, q.Owned.Until); err != nil {
		return nil, err
	}
	r := &reply{}
	for _, size := range shards.RowSizes(table) {
		r.Results = append(r.Results, make([]byte, size*len(q.List)))
	}
	return r, table.Pick(ctx, q.List, r.Results)
}
