package task

// This file defines a request: a user's order for a run, which the cluster plans, samples and checks alone (ADR 0112).
// Unlike the arguments of other jobs, all of it is stored as JSON, since it passes between versions.

import (
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// RequestFormat is the version of the requests that this program writes and carries out.
const RequestFormat = 1

// The kinds of jobs that act for a request. They hold no slot, since they wait for the jobs that they submit.
const (
	Plan   Kind = "request" // binds the data, plans the run and submits it
	Review Kind = "review"  // checks the run once it has ended
)

// Request is a request to submit.
type Request struct {
	// Args are the arguments of the plan and of the reviews. Their Body has the format RequestFormat.
	Args Encoded
	// Files are further inputs, which have been uploaded. They are kept as long as the request, and a planner fetches them itself.
	Files []transport.File

	Name, Model string // shown in lists
	By          string // the submitter, who owns the run unless a personal certificate names another
	Engine      string // of the workers that carry it out; "" for any
	Priority    store.Priority
	Lease       time.Duration
	MaxWait     time.Duration // for a worker that plans it; 0 means no limit

	// Key, unless it is "", names the run among those of its owner. A request whose key has a run starts no other.
	Key string
	// Pause, unless it is 0, stops the run once no client has been attached for so long, or for MinPause.
	Pause time.Duration
	// Checks asks for a review whenever the run ends.
	Checks bool
}

// AttachInterval is how often a client that waits for a run says so. MinPause lets a few such messages be lost.
const (
	AttachInterval = time.Second
	MinPause       = 5 * AttachInterval
)

// MaxKey bounds the bytes of Request.Key, so that it can be the run's name too.
const MaxKey = transport.MaxName

// Link is transport.Manifest.Request: how a job or a run belongs to a request. Its zero value is for those that don't.
type Link struct {
	// The terms of a request, in the manifest of its plan.
	Format      int    `json:"format,omitempty"`
	Key         string `json:"key,omitempty"`
	PauseMillis int64  `json:"pause_ms,omitempty"`
	Checks      bool   `json:"checks,omitempty"`

	// Run is the ID of the request to which another job, or the run itself, belongs.
	Run transport.RunID `json:"run,omitempty"`
	// Origin is the encoded manifest of that request's plan, if this one is derived. Its signature is then that of Origin.
	Origin []byte `json:"origin,omitempty"`
	// Draws are the draws per chain that a review checks.
	Draws uint64 `json:"draws,omitempty"`
}

// LinkOf returns a manifest's link.
func LinkOf(m *transport.Manifest) (link Link, err error) {
	if len(m.Request) == 0 {
		return link, nil
	}
	if err := json.Unmarshal(m.Request, &link); err != nil {
		return link, transport.Errorf(transport.Invalid, "", "the manifest's request: %w", err)
	}
	return link, nil
}

// Set stores the link in a manifest.
func (l Link) Set(m *transport.Manifest) {
	m.Request, _ = json.Marshal(l) // all of its fields have a JSON form
}

// Request returns the manifest of the plan from which another is derived.
func (l Link) Request() (*transport.Manifest, error) {
	m, err := transport.Decode(l.Origin)
	if err != nil {
		return nil, err
	}
	request, ok := m.(*transport.Manifest)
	if !ok || KindOf(request) != Plan { // the signature of an ordinary run vouches for nothing else
		return nil, transport.Errorf(transport.Refused, "", "the run is derived from something other than a request")
	}
	return request, nil
}

// Signed returns the bytes that the signature of an encoded manifest covers: those of the request if it is derived from
// one, and otherwise its own.
func Signed(text []byte) []byte {
	m, _ := transport.Decode(text) // the caller reports an error once the signature is verified
	manifest, ok := m.(*transport.Manifest)
	if !ok {
		return text
	}
	link, err := LinkOf(manifest)
	if err != nil || len(link.Origin) == 0 {
		return text
	}
	if _, err := link.Request(); err != nil {
		return text
	}
	return link.Origin
}

// Planner is what a job of kind Plan or Review has besides its arguments.
type Planner struct {
	Run transport.RunID // the ID that the request's run has, or will have
	// Report replaces the job's last report. It does not block.
	Report func(Report)
	// Admit returns an error if the worker never has that many bytes for runs. A job that ends with this error goes to a
	// larger worker, or fails. Nothing is reserved, or the planner's own jobs might wait for it.
	Admit func(bytes int64) error

	// Cluster acts for the request while the job holds its lease, as the party Worker. client.ForPlanner uses it.
	Cluster transport.Transport
	Worker  transport.PartyID
}

// MaxNotes bounds the bytes of a planner's notes, which must fit in a status. Longer ones are not passed on.
const MaxNotes = transport.MaxMessage / 3

// Report is a planner's progress.
type Report struct {
	Stage string          `json:"stage,omitempty"` // what it does between its jobs
	Notes json.RawMessage `json:"notes,omitempty"` // for a waiting submitter, in the request's format
}

// Outcome is the result of a job of kind Plan or Review.
type Outcome struct {
	Error  string          `json:"error,omitempty"`  // why there is no run, or are no checks
	Notes  json.RawMessage `json:"notes,omitempty"`  // as in Report
	Checks *store.Run      `json:"checks,omitempty"` // of a review: a description that has only those
}

// ReadOutcome decodes the block of a job of kind Plan or Review.
func ReadOutcome(block []byte) (*Outcome, error) {
	body, err := resultIn(block)
	if err != nil {
		return nil, err
	}
	var out Outcome
	if err := json.Unmarshal(body, &out); err != nil {
		return nil, fmt.Errorf("the outcome of a request: %w", err)
	}
	return &out, nil
}

// resultIn returns the encoded result in a job's block.
func resultIn(block []byte) ([]byte, error) {
	m, err := transport.Decode(block)
	if err != nil {
		return nil, err
	}
	content, ok := m.(*transport.Content)
	if !ok || len(content.States) != 1 {
		return nil, errors.New("the block is not a job's result")
	}
	return content.States[0].Bytes, nil
}

// State is transport.RunStatus.Request: how far the cluster has come with a request.
type State struct {
	Key     string             `json:"key,omitempty"`
	Pause   time.Duration      `json:"pause_ns,omitempty"`
	Objects []transport.Object `json:"objects"` // of Request.Args, as Put returns them

	Planning bool `json:"planning,omitempty"` // the plan is being made, or waits for a worker
	HasRun   bool `json:"has_run,omitempty"`
	Paused   bool `json:"paused,omitempty"` // it was stopped because no client was attached
	// Report is the plan's latest. Once that has ended, it has the notes of the Outcome.
	Report

	Checking     bool   `json:"checking,omitempty"`      // the run has ended, and its review is due or under way
	ChecksNotice string `json:"checks_notice,omitempty"` // what that review is doing, or waits for
	ChecksError  string `json:"checks_error,omitempty"`  // why it has ended without checks
	// ChecksDelayed says that no worker is at that review, and that a client can make the checks from the run's copy of the data.
	ChecksDelayed bool `json:"checks_delayed,omitempty"`
}
