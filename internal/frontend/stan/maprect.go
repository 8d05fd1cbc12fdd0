package stan

import (
	"fmt"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/frontend/stan/values"
)

// mapRectAsLoop evaluates map_rect as a loop over its shards, so that the function is not traced for each. args are the
// shared parameters and the three arrays. It returns nil if there are few shards, or their results differ in size.
func (m *interpreter) mapRectAsLoop(e *syntax.Call, args []*values.Value) (out *values.Value) {
	shards := args[1].Shape[0]
	if shards <= maxShortLoopInScan || m.state.Lanes.HasAxis() || forceUnroll {
		return nil
	}
	vector, index := syntax.Of(syntax.Vector), typed(&syntax.Variable{Name: "#shard"}, syntax.Of(syntax.Int))
	element := func(x *syntax.Variable) syntax.Expr {
		return typed(&syntax.Indexed{X: x, Indices: []syntax.Index{{Expr: index}}}, syntax.ArrayOf(x.Type(), -1))
	}
	call := typed(&syntax.Call{Name: e.UserFunc.Name, UserFunc: e.UserFunc}, vector)
	results := typed(&syntax.Variable{Name: "#results"}, syntax.ArrayOf(vector, 1))
	m.tryScan(e, func() *continuation {
		m.scope = &scope{m.scope, map[string]*variable{}}
		for i, v := range args {
			x := typed(&syntax.Variable{Name: fmt.Sprint("#", i)}, v.Type)
			if m.declare(x.Name, m.state.InLanes(v), false); i == 0 {
				call.Args = append(call.Args, x)
			} else {
				call.Args = append(call.Args, element(x))
			}
		}
		start := m.snapshot()
		m.declare(index.Name, values.Int(1), false)
		size := m.eval(call).Size()
		m.rollback(start)
		m.declare(results.Name, unassigned(results.Type(), []int{shards, size}), false)
		body := &syntax.Assignment{Pos: m.pos, LHS: element(results), Value: call}
		m.statement(&syntax.For{Pos: m.pos, Name: index.Name, From: intLiteral(1), To: intLiteral(float64(shards)), Body: body}, nil)
		out = m.eval(results).Reshaped(vector, shards*size)
		return nil
	})
	return out
}
