// Package shards splits the rows of a model's data into shards of a fixed size, so that only a few need be in memory at
// a time. A [Table] may be in memory, read from data files, cached in a temporary file ([Cached]), fetched from
// another machine ([Fetched]) or computed from object storage ([Source]). Shard boundaries are the same in every case,
// so sums over rows have the same bits wherever they are computed.
package shards
