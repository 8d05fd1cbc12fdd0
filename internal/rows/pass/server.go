package pass

// This file serves a machine's part of the passes of a Team.

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"

	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/execute/task"
	"github.com/drey-sampler/drey/internal/format/shards"
)

type requestKind int

const (
	mapShards  requestKind = iota // the results are those of a Mapper, one for each shard
	sumShards                     // the sums of Nodes
	sumEach                       // the same, with a node for each shard
	pickRows                      // the columns of some rows
	askLoading                    // reply.IsLoading
)

// request is a member's task.
type request struct {
	Kind     requestKind
	List     []int // of shards, or of rows
	Function function

	Order     Order
	Positions [][]byte // groups of them, as groupsOf encodes them
	Owned     Range    // the shards from which rows will be picked
}

type reply struct {
	NeedsFunction bool // repeat the request with function.Body
	IsLoading     bool // see Team.isLoading
	Results       [][]byte
	Nodes         []node
}

// function is an encoded Mapper or Program. Its zero value stands for the program of Share.
type function struct {
	Type   string
	Digest [sha256.Size]byte
	Body   []byte
}

func typeName(v any) string { return fmt.Sprintf("%T", v) }

func encodeFunction(pointer any) (*function, error) {
	body, err := task.Marshal(pointer)
	return &function{Type: typeName(pointer), Digest: sha256.Sum256(body), Body: body}, err
}

// openFunctions is how many functions stay compiled, since a search alternates between a few. A resource bound.
const openFunctions = 3

type server struct {
	table   shards.Table
	threads int
	common  *Holder // see Share; may be nil

	mu     sync.Mutex     // serializes passes, each of which uses all threads; guards the field below
	opened []openFunction // the most recently used is last
}

type openFunction struct {
	key       function // without Body
	io.Closer          // a *Holder or an encodingMapper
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
		return s.common.serve(ctx, q)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	f, err := s.open(q.Function)
	if err != nil {
		return nil, err
	}
	switch f := f.(type) {
	case *Holder:
		return f.serve(ctx, q)
	case encodingMapper:
		results, err := f.encoded(ctx, q.List)
		return &reply{Results: results}, err
	}
	return &reply{NeedsFunction: true}, nil
}

// open returns a function, or nil if its body is needed.
func (s *server) open(f function) (opened io.Closer, err error) {
	known := slices.IndexFunc(s.opened, func(o openFunction) bool { return o.key.Type == f.Type && o.key.Digest == f.Digest })
	switch {
	case known >= 0:
		opened = s.opened[known].Closer
		s.opened = slices.Delete(s.opened, known, known+1)
	case f.Body == nil:
		return nil, nil
	case f.Type == typeName(&Program{}):
		var p Program
		if err = (task.Encoded{Body: f.Body}).Decode(&p); err == nil {
			opened, err = Local(engines.Host(), &p, s.table, s.threads)
		}
	case mappers[f.Type] != nil:
		opened, err = mappers[f.Type](f.Body, s.table, s.threads)
	default:
		err = fmt.Errorf("the mapper %s is not registered", f.Type)
	}
	if err != nil {
		return nil, err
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
