// Package shards splits the rows of a model's data into shards of a fixed size, so that only a few need be in memory at
// a time. A [Table] is in memory ([Of]), or is [Cached]: its shards are computed from data files ([Cache], [Source]) or
// fetched from another machine ([Fetch]) on first use. Shard boundaries are the same in every case, so sums over rows have
// the same bits wherever they are computed. Package pass makes the passes.
package shards
