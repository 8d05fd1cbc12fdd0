package verdict

// This file keeps the final verdict in run.json.

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"

	"github.com/drey-sampler/drey/internal/store"
)

// recordFormat is raised whenever the same draws could get another verdict. Runs are then checked again.
const recordFormat = 1

// record is store.Run.Verdict.
type record struct {
	Format int    `json:"format"`
	Of     string `json:"of"` // see Fingerprint
	Verdict
}

// Fingerprint identifies what a verdict depends on, without reading a draw. Any further sampling changes the time.
func Fingerprint(run *store.Run) string {
	text, _ := json.Marshal([]any{run.State, run.Settings.Draws, run.Counts.Divergences, run.Seconds.Total, run.ModeSearch})
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:8])
}

// Stored returns the final verdict that a run records. ok is false if it has none for its present draws.
func Stored(run *store.Run) (_ Verdict, ok bool) {
	var r record
	if !run.Schema.SampleStats || json.Unmarshal(run.Verdict, &r) != nil || r.Format != recordFormat || r.Of != Fingerprint(run) {
		return Verdict{}, false
	}
	r.AddChecks(run)
	r.NoteMissingChecks(run)
	return r.Verdict, true
}

// Record returns store.Run.Verdict for the verdict on all draws of a run, or nil if it must not be stored: a run that was
// killed may get more draws without a change of its description. The record leaves out the findings of the checks that
// follow sampling, which Stored adds, so it need not be made again after them.
func Record(run *store.Run, v Verdict) []byte {
	if !v.Final || run.State == store.Running {
		return nil
	}
	v.Remove(func(k Kind) bool { return k.traits().label == "" })
	v.Pending = ""
	text, _ := json.Marshal(record{Format: recordFormat, Of: Fingerprint(run), Verdict: v})
	return text
}
