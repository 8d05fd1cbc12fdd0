package taskgraph

import "testing"

func TestCriticalPath(t *testing.T) {
	work := func(n int) Task { return Task{{Gradients: n}} }
	fork := func(cores int, tasks ...Task) Task { return Task{{Cores: cores, Tasks: tasks}} }
	pair := fork(2, work(5), work(5))
	for name, c := range map[string]struct {
		task Task
		cost Cost
		want float64
	}{
		"empty":              {task: fork(2)},
		"one core":           {task: fork(1, pair, pair), want: 20},
		"in order":           {task: fork(2, work(1), work(1), work(4)), want: 5},
		"nested":             {task: fork(4, pair, pair), want: 5},
		"nested, one short":  {task: fork(3, pair, pair), want: 10},
		"a joiner helps":     {task: fork(2, work(1), pair), want: 6},
		"two workers":        {task: Task{{Apart: true, Tasks: []Task{pair, work(3)}}, {Gradients: 1}}, want: 6},
		"waking":             {task: pair, cost: Cost{Wake: 2}, want: 7},
		"too brief to share": {task: pair, cost: Cost{Grain: 6}, want: 10},
		"on the submitter":   {task: Task{{Apart: true, OnSubmitter: true, Tasks: []Task{pair, pair}}}, cost: Cost{Submitter: 2}, want: 10},
	} {
		c.cost.Gradient = 1
		if got := c.cost.CriticalPath(c.task).Length; got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
