package local

import (
	"fmt"
	"time"

	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// quiet is how long something may take without a word.
const quiet = time.Second

// longProgram is the number of operations from which on a program is likely to have a loop written out: those of the examples have some
// hundreds, or thousands.
const longProgram = 20_000

// Stage has tell, which may be nil, told what is being done and for how long, if that takes long, until the function that it returns is
// called: then of nothing.
func Stage(tell func(text string, took time.Duration), text string) (end func()) {
	return StageOf(tell, func() string { return text })
}

// StageOf is Stage with a text that changes below its first line.
func StageOf(tell func(text string, took time.Duration), text func() string) (end func()) {
	if tell == nil {
		return func() {}
	}
	began, stop, stopped := time.Now(), make(chan struct{}), make(chan struct{})
	go func() {
		defer close(stopped)
		t := time.NewTicker(eventEvery)
		defer t.Stop()
		told := false
		for {
			select {
			case <-stop:
				if told {
					tell("", 0)
				}
				return
			case <-t.C:
				if took := time.Since(began); took >= quiet {
					tell(text(), took)
					told = true
				}
			}
		}
	}()
	return func() {
		close(stop)
		<-stopped
	}
}

// compiling says what is compiled, with a hint, in a line of its own, where that is much.
func compiling(p *plan.Plan) string {
	n := operations(p.Run.LogDensity.Body)
	text := fmt.Sprintf("compiling %d operations", n)
	if hint := p.Model.Language.LoopHint(); n >= longProgram && hint != "" {
		text += "\n" + hint
	}
	return text
}

// operations returns how many operations a region has, with those inside loops and branches.
func operations(r *tensor.Region) int {
	n := len(r.Nodes)
	for _, node := range r.Nodes {
		for _, inner := range node.Regions {
			n += operations(inner)
		}
	}
	return n
}
