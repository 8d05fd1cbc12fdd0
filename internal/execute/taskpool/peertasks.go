package taskpool

// This file sends the tasks of a Pool to another machine. Most of a round's shared numbers are a metric that seldom changes,
// so a call has only those that differ from the last one's.

import (
	"context"
	"encoding/binary"
	"math"
	"slices"
	"sync"

	"github.com/drey-sampler/drey/internal/execute/task"
)

// sharedID names the shared numbers of a call.
type sharedID struct {
	Client string
	Call   int
}

type tasksRequest struct {
	ID     sharedID
	Shared []byte   // the first of the shared numbers
	Kept   int      // the others are the last ones of Base
	Base   sharedID // of an earlier call
	Tasks  [][]byte
}

type tasksReply struct {
	NeedsShared bool // the server lacks Base
	Results     [][]byte
}

// TasksOn returns the function of a peer's TaskServer. No other caller may have the same name. The shared numbers of a call must
// not change afterwards.
func TasksOn(peer task.Caller, name string) Tasks {
	c := &taskClient{peer: peer, last: sharedID{Client: name}}
	return c.run
}

type taskClient struct {
	peer task.Caller

	mu     sync.Mutex // guards the fields below
	last   sharedID
	shared []float64 // of that call
}

func (c *taskClient) run(ctx context.Context, shared []float64, tasks [][]float64) ([][]float64, error) {
	c.mu.Lock()
	q := tasksRequest{Base: c.last, Kept: commonSuffix(shared, c.shared)}
	c.last.Call++
	c.shared = shared
	q.ID = c.last
	c.mu.Unlock()
	q.Tasks = mapSlice(tasks, floatBytes)
	for _, kept := range []int{q.Kept, 0} {
		q.Kept = kept
		q.Shared = floatBytes(shared[:len(shared)-kept])
		var r tasksReply
		if err := task.Ask(ctx, c.peer, &q, &r); err != nil {
			return nil, err
		}
		if r.NeedsShared {
			continue
		}
		isRagged := slices.ContainsFunc(r.Results, func(x []byte) bool { return len(x) != len(r.Results[0]) })
		if len(r.Results) != len(tasks) || isRagged {
			break
		}
		return mapSlice(r.Results, parseFloats), nil
	}
	return nil, task.ErrMalformed
}

// TaskServer is the other side of TasksOn.
type TaskServer struct {
	Run Tasks

	mu     sync.Mutex // guards the fields below
	last   sharedID
	shared []float64 // of that call
}

// Serve answers a peer's call.
func (s *TaskServer) Serve(ctx context.Context, text []byte) ([]byte, error) {
	var q tasksRequest
	if err := (task.Encoded{Body: text}).Decode(&q); err != nil {
		return nil, err
	}
	shared, ok := s.sharedOf(&q)
	if !ok {
		return task.Marshal(&tasksReply{NeedsShared: true})
	}
	results, err := s.Run(ctx, shared, mapSlice(q.Tasks, parseFloats))
	if err != nil {
		return nil, err
	}
	return task.Marshal(&tasksReply{Results: mapSlice(results, floatBytes)})
}

// sharedOf completes the shared numbers of a request, if it can.
func (s *TaskServer) sharedOf(q *tasksRequest) ([]float64, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if q.Kept < 0 || q.Kept > len(s.shared) || (q.Kept > 0 && q.Base != s.last) {
		return nil, false
	}
	if len(q.Shared) > 0 || q.Kept < len(s.shared) { // otherwise Run sees the same slice, and need not load it again
		s.shared = append(parseFloats(q.Shared), s.shared[len(s.shared)-q.Kept:]...)
	}
	s.last = q.ID
	return s.shared, true
}

// commonSuffix returns how many of the last numbers of two lists have the same bits.
func commonSuffix(a, b []float64) (n int) {
	for n < min(len(a), len(b)) && math.Float64bits(a[len(a)-1-n]) == math.Float64bits(b[len(b)-1-n]) {
		n++
	}
	return n
}

func floatBytes(numbers []float64) []byte {
	raw := make([]byte, 0, 8*len(numbers))
	for _, x := range numbers {
		raw = binary.LittleEndian.AppendUint64(raw, math.Float64bits(x))
	}
	return raw
}

func parseFloats(raw []byte) []float64 {
	numbers := make([]float64, len(raw)/8)
	for i := range numbers {
		numbers[i] = math.Float64frombits(binary.LittleEndian.Uint64(raw[8*i:]))
	}
	return numbers
}

func mapSlice[A, B any](list []A, f func(A) B) []B {
	out := make([]B, len(list))
	for i, x := range list {
		out[i] = f(x)
	}
	return out
}
