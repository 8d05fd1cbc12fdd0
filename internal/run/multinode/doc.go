// Package multinode makes one run of the tasks of a parallel job, such as those that srun or mpirun starts (ADR 0079).
// Tasks that name the same run directory meet in a folder inside it. The first becomes the leader (term.go) and the
// others follow it (follower.go). A leader without followers samples as a local run does (leader.go); otherwise it
// starts a coordinator, and every task a worker (cluster.go). The folder outlives the job, so the same command
// continues the run (record.go, identity.go). A batch script without a launcher is a job of one task.
package multinode
