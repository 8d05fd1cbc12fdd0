package store

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path/filepath"

	"github.com/drey-sampler/drey/internal/settings"
)

// Versions of the run directory. This package reads both.
const (
	FormatVersion = 1 // of a run that one version of drey has made
	formatMadeBy  = 2 // of one that several have made: earlier versions of drey do not go on with it
)

// State says how far a run has come.
type State string

// The states. A run that was killed stays Running in its file; Reader.Live tells it from one that goes on.
const (
	Running     State = "running"
	Done        State = "done"
	Interrupted State = "interrupted"
	Failed      State = "failed"
)

// Float is a float64 whose NaN and infinities are null in JSON; null reads as NaN.
type Float float64

// MarshalJSON returns the shortest text that reads back to the same bits, or null.
func (f Float) MarshalJSON() ([]byte, error) {
	if math.IsNaN(float64(f)) || math.IsInf(float64(f), 0) {
		return []byte("null"), nil
	}
	return json.Marshal(float64(f))
}

// UnmarshalJSON reads a number or null.
func (f *Float) UnmarshalJSON(b []byte) error {
	if string(b) == "null" {
		*f = Float(math.NaN())
		return nil
	}
	return json.Unmarshal(b, (*float64)(f))
}

// Run is run.json: everything needed to repeat a run, and how it went.
type Run struct {
	Format  int    `json:"format"`                // version of the directory's layout
	ID      string `json:"id"`                    // random, 32 hex digits; the other files name it
	Cluster string `json:"cluster_run,omitempty"` // the run's id on the cluster that makes it
	// SubmittedBy is who submitted it there, as USER@HOST, and Priority how much of the workers it gets beside others.
	SubmittedBy string    `json:"submitted_by,omitempty"`
	Priority    Priority  `json:"priority,omitempty"`
	Model       string    `json:"model"`
	Program     Program   `json:"program"`
	Seed        uint64    `json:"seed"`
	Versions    Versions  `json:"versions"`
	Files       []Input   `json:"files"`
	Digest      string    `json:"program_digest"` // SHA-256 of the program's canonical text, hex
	Settings    Settings  `json:"settings"`
	Schema      Schema    `json:"schema"`
	State       State     `json:"state"`
	Error       string    `json:"error,omitempty"`
	Created     string    `json:"created"` // UTC, RFC 3339
	Seconds     Seconds   `json:"seconds"`
	Counts      RunCounts `json:"counts"`
	Warmup      *Warmed   `json:"warmup,omitempty"`   // nil while it goes on
	MadeBy      []Maker   `json:"made_by,omitempty"`  // the versions that made the draws, in order; none where it was one
	Segments    int       `json:"segments,omitempty"` // of a run without a ledger, once it has ended
	// Defaults says, by key in Settings, why each default that depends on the run was chosen.
	Defaults map[string]string `json:"defaults,omitempty"`
	// SubsampleOf is how many rows the plate has that Settings.Subsample names; 0 in runs without one, and in those from before it was recorded.
	SubsampleOf int `json:"subsample_of,omitempty"`
	// ColumnNames are those that exports of the run have unless they are asked for others; "" is ByCoords.
	ColumnNames Naming `json:"column_names,omitempty"`
	// Events and ReferenceLevels are those of a formula's binary outcomes and factors, by column: what the signs of its coefficients mean.
	Events          map[string]string `json:"events,omitempty"`
	ReferenceLevels map[string]string `json:"reference_levels,omitempty"`
	// TimingDependent says that the clock may have had a say in the draws: the same program, seed and version need not give them again.
	TimingDependent bool `json:"timing_dependent,omitempty"`
	// StoppedAfter is the time that the run was allowed, where that interrupted it.
	StoppedAfter string `json:"stopped_after,omitempty"`
	// DroppedRows is nil where the model uses all rows of its data.
	DroppedRows *DroppedRows `json:"dropped_rows,omitempty"`
	// EmptyCells has a note for each term of a formula with a level, or a combination of levels, that no row has.
	EmptyCells []string `json:"empty_cells,omitempty"`
	// PriorCheck is nil until the draws have been checked: see CurrentPriorCheck.
	PriorCheck *PriorCheck `json:"prior_data_conflict,omitempty"`
	// Language is what the model was written in; "" for Go, and in runs from before it was recorded.
	Language string `json:"language,omitempty"`
	// Like is the ID of the earlier run whose draws gave this one its starts and its metric.
	Like string `json:"like,omitempty"`
	// Normalised says that lp has the normalising constants that the model's language would drop, as Stan's ~ does.
	Normalised bool `json:"normalised,omitempty"`
	// Evidence is what bridge sampling made of the draws of tempering or smc; nil where it has not been tried.
	Evidence *Evidence `json:"evidence,omitempty"`

	changed bool // its file is not what was written
}

// Priority says how much of a cluster's workers a run gets beside others that want them; "" is Normal.
type Priority string

// The priorities.
const (
	Low    Priority = "low"
	Normal Priority = "normal"
	High   Priority = "high"
)

// Share returns how much a run gets beside others: one with 4 gets four times as much as one with 1.
func (p Priority) Share() uint64 {
	switch p {
	case Low:
		return 1
	case High:
		return 16
	}
	return 4
}

// Maker is a version that made draws of a run.
type Maker struct {
	Class string `json:"replay_class"` // engine, code generator, version of drey
	// Until is how many draws of sampling there were when the next version went on: of the chain that had fewest, and of that with most.
	// Missing for the last one.
	Until []int64 `json:"until,omitempty"`
}

// Warmed is how the warmup of a run went.
type Warmed struct {
	Transitions int            `json:"transitions"`        // of each chain: fewer than Settings.Warmup where it ended early
	Suspects    []int          `json:"suspects,omitempty"` // chains that ended it unlike the others: they may be in a mode of their own
	Late        []LateDecision `json:"late,omitempty"`     // its decisions that were taken without packs that were late
}

// LateDecision is a decision of pooled warmup that was taken without some of the run's packs: pack p has chains p·Settings.Batch on.
type LateDecision struct {
	Window   int   `json:"window"`   // of warmup, that it ended
	Included int   `json:"included"` // how many packs it was taken from
	Excluded []int `json:"excluded"` // the packs that it did without
}

// Program names the executable that made a run: the one that resumes, extends and predicts it.
type Program struct {
	Name       string `json:"name"`        // the command, e.g. drey
	ImportPath string `json:"import_path"` // of its main package
	BuiltIn    bool   `json:"built_in"`    // the model is one of drey's own
}

// Versions are those that can change a bit of the draws.
type Versions struct {
	Drey          string `json:"drey"`
	Go            string `json:"go"`
	CodeGenerator string `json:"code_generator"`
	CanonicalText string `json:"canonical_text"` // of the text that Run.Digest is taken over
}

// Input is a copy of one of the run's inputs.
type Input struct {
	Role   string `json:"role"`   // data, program, init, inverse_mass_matrix, log_likelihood, expansion or transport
	Name   string `json:"name"`   // inside the run directory
	Source string `json:"source"` // the base name of the file that was given, or "" if it came from code
	SHA256 string `json:"sha256"` // hex; of data: over the raw columns, of others: over the bytes of the file
}

// Settings are the choices of a run that its draws depend on, and which of its sites are kept.
type Settings = settings.Settings

// Seconds are wall-clock durations.
type Seconds struct {
	Trace    Float `json:"trace"`
	Compile  Float `json:"compile"`
	Warmup   Float `json:"warmup"`
	Sampling Float `json:"sampling"`
	Total    Float `json:"total"`
}

// RunCounts are totals over all chains.
type RunCounts struct {
	Leapfrogs       int64 `json:"leapfrogs"` // of sampling
	WarmupLeapfrogs int64 `json:"warmup_leapfrogs"`
	Divergences     int64 `json:"divergences"` // of sampling
}

// Validate returns all problems that keep a run from being stored, joined, or nil.
func (r *Run) Validate() error {
	var errs []error
	if r.Settings.Chains <= 0 {
		errs = append(errs, fmt.Errorf("a run needs at least one chain, not %d", r.Settings.Chains))
	}
	if r.Settings.Draws < 0 {
		errs = append(errs, fmt.Errorf("%d draws", r.Settings.Draws))
	}
	for _, f := range r.Files {
		if !inputName(f.Name) {
			errs = append(errs, fmt.Errorf("%q is no name of an input's copy: use one of %v", f.Name, inputNames))
		}
	}
	switch r.State {
	case Running, Done, Interrupted, Failed:
	default:
		errs = append(errs, fmt.Errorf("unknown state %q", r.State))
	}
	return errors.Join(append(errs, r.Schema.Validate())...)
}

// ReadRun reads run.json of a directory.
func ReadRun(dir string) (*Run, error) {
	path := filepath.Join(dir, runFile)
	b, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		if _, e := os.Stat(dir); e != nil {
			return nil, fmt.Errorf("%s: no such directory", dir)
		}
		if files, err := segments(dir); err == nil && len(files) > 0 {
			return nil, fmt.Errorf("%s is missing: restore it from a copy, or begin the run anew; any Arrow library reads the draws in %s", path, filepath.Join(dir, segmentPrefix+"*"+segmentSuffix))
		}
		return nil, fmt.Errorf("%s is not a run directory: it has no %s", dir, runFile)
	}
	if err != nil {
		return nil, err
	}
	var version struct {
		Format int `json:"format"`
	}
	r := new(Run)
	if err := json.Unmarshal(b, &version); err != nil { // a power failure in the run's first second leaves it empty, or cut
		return nil, fmt.Errorf("%s is not whole (%w): restore it from a copy, or begin the run anew", path, err)
	}
	if version.Format < 1 || version.Format > formatMadeBy {
		return nil, fmt.Errorf("%s has format %d, this drey reads up to %d: use a newer drey", path, version.Format, formatMadeBy)
	}
	if err := json.Unmarshal(b, r); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	if err := r.Validate(); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	i := bytes.LastIndex(b, []byte(runDigest))
	if i >= 0 {
		r.changed = !bytes.Equal(b, signRun(append(b[:i:i], runEnd...)))
	}
	r.migrate(i >= 0)
	return r, nil
}

// The last key of run.json has the SHA-256 of the text without it. Earlier versions did not write it.
const (
	runDigest = ",\n  \"sha256\": \""
	runEnd    = "\n}\n"
)

// signRun returns the text of run.json with its digest.
func signRun(text []byte) []byte {
	return fmt.Appendf(bytes.TrimSuffix(text, []byte(runEnd)), "%s%x\"%s", runDigest, sha256.Sum256(text), runEnd)
}

// Changed returns an error where run.json is not what drey wrote.
func (r *Run) Changed(dir string) error {
	if !r.changed {
		return nil
	}
	return fmt.Errorf("%s was changed since drey wrote it, or is damaged: restore it from a copy", filepath.Join(dir, runFile))
}

// encode returns the text of run.json.
func (r *Run) encode() ([]byte, error) {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	e.SetIndent("", "  ")
	if len(r.MadeBy) > 0 {
		r.Format = formatMadeBy
	}
	if err := e.Encode(r); err != nil {
		return nil, fmt.Errorf("%s: %w", runFile, err)
	}
	return signRun(b.Bytes()), nil
}
