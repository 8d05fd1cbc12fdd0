// Package pass evaluates a log likelihood and its gradient over a large table in parallel, like
// Stan's reduce_sum and map_rect.
//
// The rows of a plate are split into shards. The map step computes each shard's contribution, a pure function of a
// Program, the shard and a position, so any thread or cluster worker may compute it, even twice. The reduce step adds
// the contributions along a fixed tree, so the result is bit-identical however the work was divided. The tree's leaves are
// runs of shards, across which a wide gradient stays in place, and the positions of a pass are vector lanes.
// On a GPU or TPU a leaf is a block of many shards, which stays in the device's memory and takes one call. If the whole
// table is one block, other programs can read it there too ([Resident]).
// [Fold] is the pass for any other function of a shard. A table that is a [Distributor] divides both kinds among machines.
package pass
