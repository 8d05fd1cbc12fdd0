package dashboard

import (
	"context"
	"time"

	"github.com/drey-sampler/drey/pkg/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// Source is what a page shows: a cluster, or runs of this machine. Its methods may be called from several goroutines.
type Source interface {
	// Overview returns all runs, the latest last, and the workers.
	Overview(ctx context.Context) (*Overview, error)
	// Standing returns how a run is; an error of kind NotFound where there is none.
	Standing(ctx context.Context, run transport.RunID) (*Standing, error)
	// Draws opens what is stored of a run now, for the caller to close.
	Draws(run transport.RunID) (*store.Reader, error)
	// Order has something done with a run.
	Order(ctx context.Context, run transport.RunID, o Order) error
}

// Overview is what a page's first view shows.
type Overview struct {
	Runs    []Run         `json:"runs"`
	Workers []Worker      `json:"workers"`
	Here    bool          `json:"here"` // they are this machine's, which has no workers to speak of
	Age     time.Duration `json:"-"`    // since this was true: long where no coordinator leads
}

// Run is a line of the list of runs. What is not known is NaN.
type Run struct {
	ID          transport.RunID `json:"id"`
	Name        string          `json:"name"`
	Model       string          `json:"model"`
	By          string          `json:"by"`   // who submitted it; "" where that is not known
	Turn        uint32          `json:"turn"` // its place among the runs that wait for workers, 1 the next; 0 where it doesn't wait
	State       string          `json:"state"`
	Ended       bool            `json:"ended"`
	Chains      uint32          `json:"chains"`
	Committed   uint64          `json:"committed"` // draws of all chains
	Target      uint64          `json:"target"`    // of them
	Progress    Number          `json:"progress"`  // part of its warmup, or once that has ended of its draws, that is done
	Workers     uint32          `json:"workers"`
	Bytes       uint64          `json:"bytes"`
	Submitted   int64           `json:"submitted"` // ms since 1970
	SecondsLeft Number          `json:"left"`
}

// Worker is a line of the list of workers.
type Worker struct {
	Name     transport.PartyID `json:"name"`
	Host     string            `json:"host"`
	Class    string            `json:"class"`
	Slots    uint32            `json:"slots"`
	Packs    uint32            `json:"packs"`
	Rate     Number            `json:"rate"`   // leapfrog steps per second
	Silent   float64           `json:"silent"` // seconds since it was last heard of
	Draining bool              `json:"draining"`
	Runs     []transport.RunID `json:"runs"`  // that it has packs of
	Lost     int               `json:"lost"`  // packs that others took over from it, since the page is served
	Taken    int               `json:"taken"` // that it took over from others
}

// Standing is how a run is, and how it came to that.
type Standing struct {
	Status  *transport.RunStatus
	Chains  int
	Width   int           // chains of a pack
	Part    float64       // of the run, or of its warmup, that is done
	Orders  []string      // that fit how it is
	Advice  []string      // what is wrong with it, and what to do: sentences of its summary
	Age     time.Duration // since the status was true
	History *History
	Rule    transport.StopRule
	Events  []Event // the latest, the oldest first
}

// Event is a line of a run's log.
type Event struct {
	At     int64             `json:"at"` // ms since 1970
	Level  int64             `json:"level"`
	Party  transport.PartyID `json:"party"`
	Text   string            `json:"text"`
	Detail string            `json:"detail"`
}

// Order is what a person wants done with a run: the JSON of a request.
type Order struct {
	Do    string `json:"do"`    // stop, resume, extend or remove
	Wait  bool   `json:"wait"`  // of stop: until all chains have as many draws as the foremost
	Draws uint64 `json:"draws"` // of extend: of each chain, in all
	By    string `json:"-"`     // who wants it; "" where nobody has a name
}

// The orders.
const (
	Stop   = "stop"
	Resume = "resume"
	Extend = "extend"
	Remove = "remove"
)
