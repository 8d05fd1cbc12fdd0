package chain

import (
	"context"
	"slices"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/execute/taskpool"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/kernels"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// ConcurrentReplicas returns how many replicas of each chain run outside its program, for a dimension; 0 if none do.
func (c Config) ConcurrentReplicas(dim int) int {
	if !c.Kernel.Traits().Has("spread-replicas") || !c.SpreadReplicas {
		return 0
	}
	return kernels.Tempering{Replicas: c.Replicas}.Hot(dim)
}

// NewReplicaRunner returns a runner for those replicas' trajectories. threads is the number of threads; 0 means one per
// core.
func NewReplicaRunner(eng engine.Engine, b *bundle.Bundle, columns []dataset.Column, threads int) (*taskpool.Runner, error) {
	target := bundle.Target{LogDensity: b.LogDensity}
	in := append([]tensor.Param{{Name: "errand", DType: target.Float(), Shape: []int{kernels.TrajectoryTaskWidth(target.Dim())}}}, b.LogDensity.In[1:]...)
	f, err := tensor.Trace("trajectory", target.Float(), in, func(v []tensor.Value) []tensor.Value {
		return []tensor.Value{kernels.RunTrajectoryTask(target, b.Manifest.DataEnv(v[1:]), v[0])}
	})
	if err == nil {
		f, err = forDevice(eng, f)
	}
	if err != nil {
		return nil, err
	}
	return taskpool.NewRunner(eng, f, compiled.Data(columns), threads)
}

// moveReplicas computes the replica trajectories of the requesting lanes.
func (a *responder) moveReplicas(s engine.Session, positions [][]float64) error {
	l := a.p.layout
	values, answer := l.params[l.values], l.params[l.answer]
	results, err := a.p.replicas.Run(context.Background(), slices.Collect(slices.Chunk(slices.Concat(positions...), values.Shape[1])))
	if err != nil {
		return err
	}
	hot := answer.Shape[0]
	for i, lane := range a.requesting {
		all := tensor.ArrayOf(answer.DType, answer.Shape, slices.Concat(results[i*hot:(i+1)*hot]...))
		scatterLane(a.answer, engine.Bytes(all), lane, a.lanes, answer.DType.Size())
	}
	return s.Put(a.at.answer, a.answer)
}

// DefaultReplicas returns the default size of a temperature ladder for positions of length dim.
func DefaultReplicas(dim int) int { return kernels.DefaultReplicas(dim) }
