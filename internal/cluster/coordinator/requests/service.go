package requests

import (
	"context"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/execute/task"
	"github.com/drey-sampler/drey/pkg/transport"
)

// MaxManifest is the maximum size of an encoded manifest in bytes. It allows for the initial values of very many
// chains.
const MaxManifest = 64 << 20

// Submission is a run or a job as it was submitted.
type Submission struct {
	Submit   *transport.Submit
	Manifest *transport.Manifest
	Link     task.Link // of Manifest
	User     string    // the submitter, as a person
}

// Catalog returns the submission of a run or a job, or an error of kind NotFound.
type Catalog func(context.Context, transport.RunID) (*Submission, error)

// Leader is what requests need of the coordinator that leads.
type Leader struct {
	View       View
	Submission Catalog
	Transport  transport.Transport
	Inputs     transport.Objects // the bucket, with its backups
	MayChange  func(transport.PartyID, transport.RunID) error
	Event      func(run transport.RunID, text string, attributes ...string) // adds to a run's log

	// Admit checks a submission, and calls start while its inputs are durable and can't be deleted.
	Admit func(ctx context.Context, s *Submission, start func() error) error
	// AwaitCleanups waits until the files of removed runs are deleted.
	AwaitCleanups func(context.Context, ...coordinator.RunID)

	// These change the state machine, and all but Propose log that. Control applies a user's command, and returns the reply.
	Propose func(context.Context, coordinator.Command) (coordinator.Result, error)
	Create  func(context.Context, transport.RunID, *Submission) error
	Control func(ctx context.Context, run transport.RunID, reason string, by transport.Command, cmd coordinator.Command) (transport.Message, error)
	Pause   func(ctx context.Context, request transport.RunID, stop *coordinator.Stop, after time.Duration) (coordinator.Result, error)

	// These answer a planner as they would a client, except that ReadFile counts no download.
	Answer   func(context.Context, transport.Sealed) (transport.Message, error)
	Workers  func(context.Context, *transport.Workers) *transport.WorkerList
	ReadFile func(context.Context, *transport.ReadFile) (transport.Message, error)
}

// Service changes requests during one term of leadership. Its state is soft, and it is safe for concurrent use.
type Service struct {
	leader Leader

	// changes is held from looking at a request until the commands that follow from that are applied. A planner thus can't
	// submit the run of a request that a user is stopping. Nobody who holds it may call Leader.Admit or Leader.AwaitCleanups.
	changes longLock
	// copying is held while a planner's object is in memory. Its repeated submission then finds the object copied.
	copying longLock
	wake    chan struct{} // capacity 1: a run has changed

	mu       sync.Mutex                      // guards the fields below
	reports  map[transport.RunID]task.Report // by plan or review
	attached map[transport.RunID]time.Time   // by active request: when a client last waited for it, or it became active
}

// longLock is a mutex that is held across waits for other machines. Unlike sync.Mutex, it lets virtual time pass meanwhile.
type longLock chan struct{}

func (l longLock) Lock()   { l <- struct{}{} }
func (l longLock) Unlock() { <-l }

// New returns the service of a term.
func New(leader Leader) *Service {
	return &Service{
		leader:   leader,
		changes:  make(longLock, 1),
		copying:  make(longLock, 1),
		wake:     make(chan struct{}, 1),
		reports:  map[transport.RunID]task.Report{},
		attached: map[transport.RunID]time.Time{},
	}
}
