package chain

import (
	"context"
	"slices"

	"github.com/drey-sampler/drey/internal/sampler/mapreduce"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/engine"
	"github.com/drey-sampler/drey/pkg/kernels"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// SpreadOver returns how many replicas of each chain move outside of its program, for a position of some length; 0 where none do.
func (c Config) SpreadOver(dim int) int {
	if !c.Kernel.Traits().Has("spread-replicas") || !c.SpreadReplicas {
		return 0
	}
	return kernels.Tempering{Replicas: c.Replicas}.Hot(dim)
}

// NewReplicas returns what makes the trajectories of those replicas, on so many threads; 0 is one a core.
func NewReplicas(eng engine.Engine, b *bundle.Bundle, columns []dataset.Column, threads int) (*mapreduce.Runner, error) {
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
	var data [][]byte
	for _, c := range columns {
		data = append(data, c.Bytes)
	}
	return mapreduce.NewRunner(eng, f, data, threads)
}

// moveReplicas answers the lanes that ask with the trajectories of their replicas.
func (a *answering) moveReplicas(s engine.Session) error {
	l := a.p.layout
	values, answer := l.params[l.values], l.params[l.answer]
	results, err := a.p.replicas.Run(context.Background(), slices.Collect(slices.Chunk(slices.Concat(a.positions...), values.Shape[1])))
	if err != nil {
		return err
	}
	hot := answer.Shape[0]
	for i, lane := range a.asking {
		all := tensor.ArrayOf(answer.DType, answer.Shape, slices.Concat(results[i*hot:(i+1)*hot]...))
		spread(a.answer, engine.Bytes(all), lane, a.lanes, answer.DType.Size())
	}
	return s.Put(a.at.answer, a.answer)
}
