package cli

import (
	"io"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/view/progress"
	"github.com/drey-sampler/drey/pkg/store"
)

// progressWords are the ways to show progress: as people like it where they are, or as programs do.
var progressWords = []string{"auto", progressJSON}

const progressJSON = "json"

// event is a line of --progress json.
type event struct {
	Event string `json:"event"` // begin, note, stage or progress
	Text  string `json:"text"`  // as people are told
	// Of a stage how long it has taken; of progress since the chains began.
	Seconds store.Float `json:"seconds"`
	*how
}

// how is how far a run has come.
type how struct {
	Phase       string      `json:"phase"`
	Share       float64     `json:"share"` // of all transitions, 0 to 1
	Chains      int         `json:"chains"`
	Divergences uint64      `json:"divergences"`
	SecondsLeft store.Float `json:"seconds_left"`
	RHat        store.Float `json:"r_hat"` // the largest
	ESS         store.Float `json:"ess"`   // the smallest, of a mean
}

// events writes what happens to a run for programs: an object a line.
type events struct {
	mu sync.Mutex // a line at a time
	w  io.Writer
}

func (e *events) write(x event) {
	e.mu.Lock()
	defer e.mu.Unlock()
	_ = jsonLine(e.w, x) // the run matters more than who watches it
}

// Begin tells what begins.
func (e *events) Begin(title string) { e.write(event{Event: "begin", Text: title}) }

// Note tells a line that is neither a result nor an error.
func (e *events) Note(line string) { e.write(event{Event: "note", Text: line}) }

// Stage tells what is done before chains begin, where that takes long; without a text, that it is over.
func (e *events) Stage(text string, took time.Duration) {
	e.write(event{Event: "stage", Text: text, Seconds: store.Float(took.Seconds())})
}

// Update tells how far the chains are.
func (e *events) Update(r progress.Run) {
	s := r.Status
	rhat, ess := r.Worst()
	e.write(event{Event: "progress", Text: progress.Line(r), Seconds: store.Float(s.Seconds), how: &how{
		Phase: s.State.String(), Share: r.Share(), Chains: len(r.Shares), Divergences: s.Divergences, SecondsLeft: store.Float(s.SecondsLeft),
		RHat: store.Float(rhat), ESS: store.Float(ess),
	}})
}
