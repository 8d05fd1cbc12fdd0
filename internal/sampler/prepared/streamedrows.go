package prepared

import (
	"context"
	"encoding/hex"
	"sync"

	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/sampler/surrogate"
	"github.com/drey-sampler/drey/pkg/model"
)

// stream passes once over rows that workers will read from object storage, and returns a table that keeps few of them.
// convert selects the columns of a shard that are listed in from.
func (r *Rows) stream(
	m Model, convert func(*shards.Shard) ([]model.Column, error), from []int,
) (*shards.Streamed, error) {
	count := shards.Count(r.table)
	source := &shards.Source{Objects: r.objects, Encoding: m.PartEncoding(), Projection: shards.Projection{}, Digests: make([]string, count)}
	var columns []model.Column
	var mu sync.Mutex // guards source.Projection
	err := shards.Scan(context.Background(), r.table, 0, func(x *shards.Shard) error {
		converted, err := convert(x)
		if err != nil {
			return err
		}
		i, digest := x.First/shards.Size, shards.DigestOf(converted)
		source.Digests[i] = hex.EncodeToString(digest[:])
		if i == 0 {
			columns = converted
		} else if i < count-1 {
			return nil
		}
		mu.Lock()
		defer mu.Unlock()
		source.Projection[x.Rows] = shards.ShardProjection{From: from}
		return nil
	})
	if err != nil {
		return nil, err
	}
	table, err := source.Stream(columns, r.table)
	if err == nil { // the search for the mode starts with many passes over a subset, which touches nearly every row group
		table.Hold(r.room/2, surrogate.SubsetShards(count))
	}
	return table, err
}
