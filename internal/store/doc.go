// Package store keeps runs on disk: draws in Arrow segments, checkpoints to resume from, run metadata, and exports.
//
// This package is part of drey's implementation, and not meant for users.
//
// A run is a directory with one writer at a time (internal/system/dirlock) and any number of readers:
//
//	run.json                everything needed to repeat the run (type Run)
//	data.arrow, init.json, inverse-mass-matrix.json    copies of the run's inputs
//	segment-NNNNNN.arrow    draws and sample statistics: complete Arrow IPC files, immutable once named
//	blocks-NNNNNN           in a run with a ledger: the index of that segment's blocks, with their end states
//	ledger                  each pack's last committed block
//	catalog, draws-NNNNNN.parquet, beyond-NNNNNN.parquet, states-NNNNNN
//	                        once such a run has ended: its consolidated segments and indexes
//	coordinator.log, coordinator.snapshot, outcome    the coordinator's decisions in a single-machine run
//	posterior_predictive/, prior_predictive/    run directories of predictive draws
//
// # Segments
//
// A segment is one Arrow IPC file of record batches. A batch holds consecutive draws of one chain in one phase, then
// those of another, and so on. Its columns are chain (int32), draw (int64, from 0 in each chain and phase), phase (int8:
// 0 sampling, 1 warmup), the sample statistics as plain columns under ArviZ's names, and one FixedSizeList column per
// site, in row-major order; a scalar site is a list of size 1. A site whose name collides with another column is stored
// as "site:NAME". The schema's metadata key "drey" holds the Schema as JSON; a site's field has "shape" and "dims".
//
// # Crash safety
//
// Every file is written under a temporary name, synced and renamed, and then its directory is synced. The directory
// therefore always holds complete segments, and a reader sees each (chain, draw) once. Killing the process loses only
// unwritten draws. During the first second of a single-machine run, syncs are deferred (internal/run/local), so a power
// failure may leave files empty, truncated or missing.
//
// # Runs with a ledger
//
// A BlockWriter stores sampling runs as blocks of packs of chains. Its segments hold blocks back to back, and each
// block holds its draws chain by chain. A segment and its index become durable together, before their blocks are
// committed to the ledger; a committed block that is missing from the store is an error. Blocks may be stored twice or
// belong to abandoned lineages, so a reader starts from each pack's last committed block and follows the digests
// backwards. A partial block left by an interruption follows its pack's last block in the ledger file until a complete
// block replaces it. Readers see its draws, and the run resumes from its state.
//
// # Tables
//
// BlockWriter.Gather consolidates many small segments. The draws that count, sorted by phase, chain and draw number,
// become Parquet tables with one column per element; surplus draws go to separate tables. The states go to one file.
// The catalog lists these files and their blocks. A new catalog atomically replaces the old one once all its files are
// durable and verified against the originals, and only then are the originals deleted. Every committed block is
// therefore always in the catalog, in a segment, or in both, and is identified by its digest. A reader whose files
// disappear rereads the catalog. File numbers are never reused.
package store
