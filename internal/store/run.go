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
	FormatVersion = 1 // a run produced by one version of drey
	formatMadeBy  = 2 // a run produced by several versions; older releases cannot resume it
)

// State is the lifecycle state of a run.
type State string

// The states. A killed run remains Running in its file; Reader.Live distinguishes it from a live one.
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
	Cluster string `json:"cluster_run,omitempty"` // the run's ID on its cluster
	// SubmittedBy is the submitter, as USER@HOST. Priority sets the run's share of the cluster's workers.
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
	Warmup      *Warmed   `json:"warmup,omitempty"`   // nil until warmup ends
	MadeBy      []Maker   `json:"made_by,omitempty"`  // the versions that produced the draws, in order; empty if there was only one
	Segments    int       `json:"segments,omitempty"` // segment count of a finished run without a ledger
	// Device is zero unless the run used XLA, and in runs from before it was recorded.
	Device DeviceUsage `json:"device,omitzero"`
	// Packing is nil unless a device of this machine has run the chains, and in runs from before it was recorded.
	Packing *Packing `json:"packing,omitempty"`
	// Defaults says, by key in Settings, why each default that depends on the run was chosen.
	Defaults map[string]string `json:"defaults,omitempty"`
	// SubsampleOf is the size of the plate that Settings.Subsample names. It is 0 without subsampling and in older
	// runs.
	SubsampleOf int `json:"subsample_of,omitempty"`
	// ColumnNames is the default naming of export columns; "" means ByCoords.
	ColumnNames Naming `json:"column_names,omitempty"`
	// Events and ReferenceLevels give, by column, the event of a formula's binary outcomes and the reference level of
	// its factors. They determine what the coefficients' signs mean.
	Events          map[string]string `json:"events,omitempty"`
	ReferenceLevels map[string]string `json:"reference_levels,omitempty"`
	// TimingDependent means that timing may have affected the draws, so the same program, seed and version may not
	// reproduce them.
	TimingDependent bool `json:"timing_dependent,omitempty"`
	// StopRule is nil for a run without one, and in runs from before it was recorded.
	StopRule *StopRule `json:"stop_rule,omitempty"`
	// StoppedAfter is the time limit, if it interrupted the run.
	StoppedAfter string `json:"stopped_after,omitempty"`
	// MaxWait is how long the run may wait for a worker before its cluster stops it, such as 10m0s; "" for no limit.
	MaxWait string `json:"max_wait,omitempty"`
	// Table is nil unless the data were a table in files, and in runs from before it was recorded.
	Table *TableSize `json:"table,omitempty"`
	// DroppedRows is nil where the model uses all rows of its data.
	DroppedRows *DroppedRows `json:"dropped_rows,omitempty"`
	// EmptyCells has a note for each term of a formula with a level, or a combination of levels, that no row has,
	// and for other aliased coefficients.
	EmptyCells []string `json:"empty_cells,omitempty"`
	// Weights describes each response of a formula that has weights.
	Weights []Weights `json:"weights,omitempty"`
	// PriorCheck is nil until the draws have been checked: see CurrentPriorCheck.
	PriorCheck *PriorCheck `json:"prior_data_conflict,omitempty"`
	// TailCheck is nil if the check was not made. It is valid while the chains have the number of draws that it records.
	TailCheck *TailCheck `json:"tail_check,omitempty"`
	// SolverCheck is nil if the log density calls no solver, and until the draws have been checked. It is valid like TailCheck.
	SolverCheck *SolverCheck `json:"solver_check,omitempty"`
	// ChecksNotMade is nil until the draws have been checked, and in runs of earlier versions. It is valid like TailCheck.
	ChecksNotMade *ChecksNotMade `json:"checks_not_made,omitempty"`
	// Plan is nil in runs from before it was recorded.
	Plan *Plan `json:"plan,omitempty"`
	// ModeSearch is nil for a variational fit, and for a run of an earlier version that made no search.
	ModeSearch *ModeSearch `json:"mode_search,omitempty"`
	// SampledModes are the modes between which the chains jump, indexed by the statistic "mode". It is nil if they don't.
	SampledModes []SampledMode `json:"sampled_modes,omitempty"`
	// JumpStarts are unconstrained positions in modes that tempering or smc know only from ModeSearch. They let a resumed
	// run make the same jumps.
	JumpStarts [][]float64 `json:"jump_starts,omitempty"`
	// Language is what the model was written in; "" for Go, and in runs from before it was recorded.
	Language string `json:"language,omitempty"`
	// Like is the ID of the earlier run whose draws supplied this one's initial points and metric.
	Like string `json:"like,omitempty"`
	// Normalised says that lp has the normalising constants that the model's language would drop, as Stan's ~ does.
	Normalised bool `json:"normalised,omitempty"`
	// Evidence is the bridge sampling estimate from tempering or smc draws; nil if it has not been attempted.
	Evidence *Evidence `json:"evidence,omitempty"`
	// Verdict says whether the run has converged. It has its own version, and names the draws for which it holds. It is
	// nil until a run that has ended has been checked.
	Verdict json.RawMessage `json:"verdict,omitempty"`

	changed bool // run.json does not match its digest
}

// Packing says how a pack's work was divided to fit in a device's memory. Each packing rounds differently.
type Packing struct {
	Chains int `json:"chains"`          // advanced at a time
	Tiles  int `json:"tiles,omitempty"` // in which long sums over rows are computed; 0 means whole
}

// StopRule holds the thresholds at which a run was to end before it had all its draws. Zero stands for the default.
type StopRule struct {
	RHat Float `json:"r_hat,omitempty"`
	ESS  Float `json:"ess,omitempty"`
	// JoinedChains says that the rule also bounds the standard R-hat of diag.JoinedChains.
	JoinedChains bool `json:"joined_chains,omitempty"`
}

// Priority sets a run's share of a cluster's workers when runs compete; "" means Normal.
type Priority string

// The priorities.
const (
	Low    Priority = "low"
	Normal Priority = "normal"
	High   Priority = "high"
)

// Share returns the priority's weight. Workers are allocated in proportion to it.
func (p Priority) Share() uint64 {
	switch p {
	case Low:
		return 1
	case High:
		return 16
	}
	return 4
}

// Maker is a version that produced some of a run's draws.
type Maker struct {
	Class string `json:"replay_class"` // engine, code generator, version of drey
	// Until is the minimum and maximum number of sampling draws per chain when the next version took over. The last
	// version has none.
	Until []int64 `json:"until,omitempty"`
}

// Warmed summarises a run's warmup.
type Warmed struct {
	Transitions int            `json:"transitions"`        // per chain; fewer than Settings.Warmup if it ended early
	Suspects    []int          `json:"suspects,omitempty"` // outlier chains at its end, which may be in a separate mode
	Late        []LateDecision `json:"late,omitempty"`     // decisions that excluded late packs
	// Modes are those of a lockstep warmup that found several: the sampled one, and then the others.
	Modes []WarmupMode `json:"modes,omitempty"`
}

// LateDecision is a pooled warmup decision that excluded some packs. Pack p starts at chain p·Settings.Batch.
type LateDecision struct {
	Window   int   `json:"window"`   // the warmup window that it ended
	Included int   `json:"included"` // number of packs used
	Excluded []int `json:"excluded"` // the packs excluded
}

// Program names the executable that made a run: the one that resumes, extends and predicts it.
type Program struct {
	Name       string `json:"name"`        // the command, e.g. drey
	ImportPath string `json:"import_path"` // of its main package
	BuiltIn    bool   `json:"built_in"`    // the model is one of drey's own
}

// Versions lists the versions that can affect the draws' bits.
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
			errs = append(errs, fmt.Errorf("%q is not a valid name for a stored input: use one of %v", f.Name, inputNames))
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
	b, err := readFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		if _, e := os.Stat(dir); e != nil {
			return nil, fmt.Errorf("%s: no such directory", dir)
		}
		if files, err := segments(dir); err == nil && len(files) > 0 {
			return nil, fmt.Errorf("%s is missing: restore it from a copy, or start the run again; any Arrow library reads the draws in %s", path, filepath.Join(dir, segmentPrefix+"*"+segmentSuffix))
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
	if err := json.Unmarshal(b, &version); err != nil { // a power failure in the run's first second can leave it empty or truncated
		return nil, fmt.Errorf("%s is incomplete (%w): restore it from a copy, or start the run again", path, err)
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

// Changed returns an error if run.json was modified after drey wrote it.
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
