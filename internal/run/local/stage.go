package local

import (
	"fmt"
	"time"

	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// stageDelay is how long a stage may take before it is shown.
const stageDelay = time.Second

// longProgram is the number of operations that suggests an unrolled loop. The examples have hundreds or thousands.
const longProgram = 20_000

// Stage reports a slow task and its duration to tell, which may be nil, until end is called. It then reports an empty
// text.
func Stage(tell func(text string, took time.Duration), text string) (end func()) {
	return StageOf(tell, func() string { return text })
}

// StageOf is Stage for a text that changes below its first line.
func StageOf(tell func(text string, took time.Duration), text func() string) (end func()) {
	if tell == nil {
		return func() {}
	}
	began, stop, stopped := time.Now(), make(chan struct{}), make(chan struct{})
	go func() {
		defer close(stopped)
		t := time.NewTicker(eventInterval)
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
				if took := time.Since(began); took >= stageDelay {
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

// compilingStage is Stage for the compilation of a run. XLA always takes seconds, so there it is reported at once.
func compilingStage(p *prepared.Sampler) (end func()) {
	tell, text := p.Config.Stage, compiling(p)
	if tell == nil || !engines.Of(p.Engines.Main).CompilesSlowly {
		return Stage(tell, text)
	}
	tell(text, 0)
	stop := Stage(tell, text)
	return func() {
		stop()
		tell("", 0)
	}
}

// compiling describes the compilation, with a hint on a second line if the program is large.
func compiling(p *prepared.Sampler) string {
	n := operations(p.Run.LogDensity.Body)
	text := fmt.Sprintf("compiling %d operations", n)
	if hint := p.Model.Language.LoopHint(); n >= longProgram && hint != "" {
		text += "\n" + hint
	}
	return text
}

// operations counts a region's operations, including those inside loops and branches.
func operations(r *tensor.Region) int {
	n := len(r.Nodes)
	for _, node := range r.Nodes {
		for _, inner := range node.Regions {
			n += operations(inner)
		}
	}
	return n
}
