// Package mapreduce sums over all rows of a plate what they add to a log density: its value, gradient and Hessian.
//
// What a shard adds is a pure function of a Program, the shard and some positions. So cores, or the workers of a cluster, can share the shards,
// and whoever has one may answer, twice too. Sums are added in the order of shards: how many share them changes no bit.
//
// Errands are shared in the same way: pure functions of all data, such as the trajectories of tempered replicas.
package mapreduce
