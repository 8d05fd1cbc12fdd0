package cli

import (
	"io"
	"strings"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/sampler/autoengine"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/internal/verdict"
	"github.com/drey-sampler/drey/internal/view/progress"
	"github.com/drey-sampler/drey/pkg/transport"
)

// progressFormats are the values of --progress.
var progressFormats = []string{"auto", progressJSON}

const progressJSON = "json"

// event is a line of --progress json.
type event struct {
	Event string          `json:"event"`          // begin, submitted, note, stage or progress
	Text  string          `json:"text"`           // as shown to users
	Kind  message.Kind    `json:"kind,omitempty"` // of a note
	Run   transport.RunID `json:"run,omitempty"`  // that was submitted
	// Seconds is a stage's duration so far, or for progress the time since the chains started.
	Seconds store.Float `json:"seconds"`
	*progressEvent
}

// progressEvent is the progress of a run.
type progressEvent struct {
	Phase       string      `json:"phase"`
	Share       float64     `json:"share"` // of all transitions, 0 to 1
	Chains      int         `json:"chains"`
	Divergences uint64      `json:"divergences"`
	SecondsLeft store.Float `json:"seconds_left"`
	RHat        store.Float `json:"r_hat"`            // the largest
	ESS         store.Float `json:"ess"`              // the smallest
	Notice      string      `json:"notice,omitempty"` // what a cluster's run is waiting for

	Verdict progress.VerdictJSON `json:"verdict"`
}

// events writes progress for programs, as one JSON object per line.
type events struct {
	mu sync.Mutex // keeps lines whole
	w  io.Writer
}

func (e *events) write(x any) {
	e.mu.Lock()
	defer e.mu.Unlock()
	_ = jsonLine(e.w, x) // a lost event must not fail the run
}

// Begin reports the start of a run.
func (e *events) Begin(title string) { e.write(event{Event: "begin", Text: title}) }

// Note reports a line that is neither a result nor an error.
func (e *events) Note(line string) {
	note := event{Event: "note", Text: line}
	if strings.HasPrefix(line, prepared.PlanLabel) || strings.HasPrefix(line, autoengine.Label) {
		note.Kind = message.Plan
	}
	e.write(note)
}

// Submitted reports that a cluster has the run, or its request. existed says that an earlier command had submitted it.
func (e *events) Submitted(id transport.RunID, existed bool) {
	text := "submitted run " + string(id)
	if existed {
		text = "attached to run " + string(id)
	}
	e.write(event{Event: "submitted", Text: text, Run: id})
}

// Status reports what becomes of a run. Like its plan, that is for display, and is no warning.
func (e *events) Status(line string) { e.write(event{Event: "note", Text: line, Kind: message.Plan}) }

// Stage reports a slow step before sampling. An empty text means that the step has ended.
func (e *events) Stage(text string, took time.Duration) {
	e.write(event{Event: "stage", Text: text, Seconds: store.Float(took.Seconds())})
}

// Update reports the chains' progress.
func (e *events) Update(r progress.Run) {
	s := r.Status
	rhat, ess := progress.Worst(s)
	e.write(event{Event: "progress", Text: progress.Line(r), Seconds: store.Float(s.Seconds), progressEvent: &progressEvent{
		Phase: s.State.String(), Share: r.Share(), Chains: len(r.Shares), Divergences: s.Divergences, SecondsLeft: store.Float(s.SecondsLeft),
		RHat: store.Float(rhat), ESS: store.Float(ess), Notice: s.Notice, Verdict: progress.NewVerdictJSON(verdict.OfStatus(s)),
	}})
}
