// Package taskpool distributes calls of a pure function of the whole data set, which any machine can make: the trajectories of
// tempered replicas, and the rounds of a lockstep warmup. A [Pool] deals them to its executors, which are this machine's cores
// or a peer's [TaskServer].
package taskpool
