package worker

// This file moves the tempered replicas of a run's chains on this worker and its peers.

import (
	"cmp"
	"context"
	"math/bits"
	"slices"
	"sync"

	"github.com/drey-sampler/drey/internal/cluster/worker/peers"
	"github.com/drey-sampler/drey/internal/execute/taskpool"
	"github.com/drey-sampler/drey/internal/rows/pass"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/pkg/transport"
)

// replicaMap implements taskpool.ParallelMap on a pool.
type replicaMap struct {
	own        *taskpool.Runner
	pool       *taskpool.Pool
	stop       context.CancelFunc
	recruiting sync.WaitGroup
}

// shareReplicas compiles the trajectories of a run whose job has been loaded, and starts recruiting peers for them.
func (w *worker) shareReplicas(r *run, g *transport.Grant) (*replicaMap, error) {
	own, err := chain.NewReplicaRunner(r.watchdog.Engine(r.engine.engine), r.job.Bundle, r.job.Columns, w.passThreads())
	if err != nil {
		return nil, err
	}
	m := &replicaMap{own: own}
	// Other packs compete for this worker's cores, so even a few tasks are spread over all workers.
	m.pool = taskpool.New(MaxSlots, &taskpool.Executor{Run: m.runHere, Capacity: w.cfg.Slots})
	ctx, stop := context.WithCancel(context.Background())
	m.stop = stop
	x := &peers.Recruiter{Worker: w.peers, Grant: g, Pool: m.pool, What: "the replicas", Lanes: 1}
	m.recruiting.Go(func() { x.Recruit(ctx) })
	return m, nil
}

// runHere implements taskpool.Tasks.
func (m *replicaMap) runHere(ctx context.Context, _ []float64, tasks [][]float64) ([][]float64, error) {
	return m.own.Run(ctx, tasks)
}

// Run moves replicas. Neighbouring temperatures are equally slow, so it spreads them evenly by bit reversal.
func (m *replicaMap) Run(ctx context.Context, replicas [][]float64) ([][]float64, error) {
	order := pass.Range{Until: len(replicas)}.List()
	slices.SortFunc(order, func(a, b int) int { return cmp.Compare(bits.Reverse(uint(a)), bits.Reverse(uint(b))) })
	tasks := make([][]float64, len(order))
	for k, i := range order {
		tasks[k] = replicas[i]
	}
	results, err := m.pool.Run(ctx, nil, tasks)
	if err != nil {
		return nil, err
	}
	out := make([][]float64, len(order))
	for k, i := range order {
		out[i] = results[k]
	}
	return out, nil
}

// Close frees the program. No round may still be in progress.
func (m *replicaMap) Close() error {
	m.stop()
	m.recruiting.Wait()
	return m.own.Close()
}
