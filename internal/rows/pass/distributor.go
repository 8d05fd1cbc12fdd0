package pass

import (
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"sync/atomic"

	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/execute/task"
	"github.com/drey-sampler/drey/internal/format/shards"
)

// A Distributor is a table that divides its passes among machines, with the results of a single one. See package team.
type Distributor interface {
	shards.Table
	// Own returns this machine's copy.
	Own() shards.Table
	// Map is Fold with an encoded Mapper and encoded results. It counts the mapped shards in done.
	Map(ctx context.Context, f *Function, list []int, done *atomic.Int64, fold func(shard int, result []byte) error) error
	// Sum has each shard of a query succeed once, in either s.Here or s.Add.
	Sum(ctx context.Context, q Query, s Summation) error
}

// Query asks for the sums over some shards.
type Query struct {
	Order     Order
	Positions [][]byte // groups of them, as groupsOf encodes them
	List      []int    // of shards, ascending
	Each      bool     // keep the shards apart. Otherwise List has whole leaves
}

// Summation collects the parts of a query. Its functions are safe for concurrent use.
type Summation struct {
	Program func() (*Function, error)                           // for peers
	Here    func(ctx context.Context, list []int) error         // sums some shards on this machine
	Add     func(list []int, nodes []Node, sums [][]byte) error // takes the result of a peer's Holder.Partial
}

// Function is an encoded Mapper or Program. Its zero value stands for the program of Holder.Distribute.
type Function struct {
	Type   string
	Digest [sha256.Size]byte
	Body   []byte
}

func typeName(v any) string { return fmt.Sprintf("%T", v) }

func encodeFunction(pointer any) (*Function, error) {
	body, err := task.Marshal(pointer)
	return &Function{Type: typeName(pointer), Digest: sha256.Sum256(body), Body: body}, err
}

// Open returns a *Holder for a Program, and a Mapping for a Mapper.
func (f Function) Open(t shards.Table, threads int) (io.Closer, error) {
	if decode := mappers[f.Type]; decode != nil {
		return decode(f.Body, t, threads)
	}
	if f.Type != typeName(&Program{}) {
		return nil, fmt.Errorf("the mapper %s is not registered", f.Type)
	}
	var p Program
	if err := (task.Encoded{Body: f.Body}).Decode(&p); err != nil {
		return nil, err
	}
	return Local(engines.Host(), &p, t, threads)
}
