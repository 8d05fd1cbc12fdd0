// Package client is a person's side of a cluster: it submits runs, watches them, and fetches what they made.
package client

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/auth"
	"github.com/drey-sampler/drey/pkg/transport"
	"github.com/drey-sampler/drey/pkg/transport/natsclient"
)

// Client is a connection of a person to a cluster. Its methods may be called from several goroutines; they repeat what a
// cluster without a leader does not answer, until ctx ends.
type Client struct {
	transport   transport.Transport
	party       transport.PartyID
	incarnation uint64
	sequence    atomic.Uint64
	signing     *auth.SigningKey // nil: runs are not signed
	viewer      bool             // its credentials let it look, no more

	// Waiting is told, once for each request, that the cluster has not answered it for a while, and why; nil is told nothing. It is
	// set before the client is used.
	Waiting func(reason error)
	// Fetching is told again and again how far Pull is; nil is told nothing. It is set before Pull is called.
	Fetching func(Fetching)
}

// New returns a client over a transport, as a party that no other process is. With a signing key it signs what it submits.
func New(t transport.Transport, party transport.PartyID, signing *auth.SigningKey) (*Client, error) {
	var b [8]byte
	if _, err := rand.Read(b[:]); err != nil {
		return nil, err
	}
	return &Client{transport: t, party: party, incarnation: binary.LittleEndian.Uint64(b[:]), signing: signing}, nil
}

// dialTime is how long a cluster may take to let a client in.
const dialTime = 10 * time.Second

// Dial connects to the cluster at a URL, or several with commas between. Credentials are nil where it wants none.
func Dial(ctx context.Context, at string, credentials *auth.Credentials) (*Client, error) {
	return DialThrough(ctx, nil, at, credentials)
}

// DialThrough is Dial with what makes the connections, where the cluster is not to be reached from here.
func DialThrough(ctx context.Context, through natsclient.Dialer, at string, credentials *auth.Credentials) (*Client, error) {
	ctx, cancel := context.WithTimeout(ctx, dialTime)
	defer cancel()
	party, err := auth.NewParty(credentials, "client")
	if err != nil {
		return nil, err
	}
	cfg := natsclient.Config{URL: at, Party: party, Dial: through}
	var signing *auth.SigningKey
	if credentials != nil {
		cfg.TLS, signing = credentials.ClientTLS(), credentials.Signing
		if role := credentials.Identity.Role; role != auth.Client && role != auth.Viewer && role != auth.Coordinator {
			return nil, transport.Errorf(transport.Invalid, "connect", "the credentials are those of a %s, not of a client", role)
		}
	}
	if err := natsclient.CheckURL(at); err != nil {
		return nil, err
	}
	t, err := natsclient.Connect(ctx, cfg)
	at = natsclient.Redacted(at)
	switch kind := transport.KindOf(err); {
	case err == nil:
	case kind == transport.Unavailable:
		return nil, fmt.Errorf("nobody answers at %s: is a coordinator running there (drey coordinator), and is its port open? (%w)", at, inner(err))
	case kind == transport.Refused:
		return nil, fmt.Errorf("the cluster at %s %w", at, credentials.Refused(inner(err)))
	default:
		return nil, fmt.Errorf("connect to the cluster at %s: %w", at, inner(err))
	}
	c, err := New(t, party, signing)
	if err != nil {
		return nil, errors.Join(err, t.Close())
	}
	c.viewer = credentials != nil && credentials.Identity.Role == auth.Viewer
	return c, nil
}

// inner returns what an error of a transport is about.
func inner(err error) error {
	if e := (*transport.Error)(nil); errors.As(err, &e) && e.Err != nil {
		return e.Err
	}
	return err
}

// Close ends the connection.
func (c *Client) Close() error { return c.transport.Close() }

// command returns the identity of a new request.
func (c *Client) command() transport.Command {
	return transport.Command{Party: c.party, Incarnation: c.incarnation, Sequence: c.sequence.Add(1)}
}

// Times of requests.
const (
	replyTime  = 5 * time.Second // after which a request is taken for lost
	silence    = 3 * time.Second // after which people should know that there is no answer
	firstPause = 50 * time.Millisecond
	lastPause  = time.Second
)

// ask sends a request, again and again while nobody answers: a request that comes twice is carried out once.
func ask[R transport.Message](ctx context.Context, c *Client, request transport.Sealed, within time.Duration) (R, error) {
	return askLonger[R](ctx, c, request, within, within)
}

// askLonger is ask, which gives each attempt twice the time of one that had no answer, up to a bound.
func askLonger[R transport.Message](ctx context.Context, c *Client, request transport.Sealed, within, most time.Duration) (R, error) {
	if c.viewer && auth.Changes(request) {
		var none R
		return none, errLooks
	}
	begun, told := time.Now(), c.Waiting == nil
	for pause := firstPause; ; pause = min(2*pause, lastPause) {
		once, cancel := context.WithTimeout(ctx, within)
		reply, err := transport.Ask[R](once, c.transport, request)
		if once.Err() != nil {
			within = min(2*within, most)
		}
		cancel()
		if err == nil || transport.KindOf(err) != transport.Unavailable {
			return reply, err
		}
		if far, prepares := transport.Prepares(err); prepares {
			within, most = preparingTime, preparingTime
			c.far(Fetching{Prepared: far})
		} else if !told && time.Since(begun) >= silence {
			told = true
			c.Waiting(inner(err))
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return reply, fmt.Errorf("the cluster does not answer: %w; the last attempt: %w", context.Cause(ctx), err)
		}
	}
}

// errLooks refuses what a viewer asks for; the cluster would, too, with less to say.
var errLooks = transport.Errorf(transport.Invalid, "client", "these credentials (%s) may look at runs and fetch them, not change anything: use those of a %s", auth.Viewer, auth.Client)

// MayChange returns an error if the credentials let the client only look.
func (c *Client) MayChange() error {
	if c.viewer {
		return errLooks
	}
	return nil
}

// Ready waits until the cluster answers: what a run needs can be put then.
func (c *Client) Ready(ctx context.Context) error {
	if err := c.MayChange(); err != nil {
		return err
	}
	_, err := c.Runs(ctx)
	return err
}

// Submit begins the run of a manifest, whose programs and data have been put. The name is for people, and may be empty. The run stops once it
// was worked on for as many ms as it is allowed, where that is not 0.
func (c *Client) Submit(ctx context.Context, m *transport.Manifest, name string, allowed uint64) (transport.RunID, error) {
	text, err := transport.Encode(m)
	if err != nil {
		return "", err
	}
	request := &transport.Submit{Command: c.command(), Name: name, AllowedMillis: allowed}
	if c.signing != nil {
		request.Key, request.Signature = c.signing.Sign(text)
	}
	if request.Manifest, err = transport.Pack(ctx, c.Put(), text); err != nil {
		return "", err
	}
	reply, err := ask[*transport.Submitted](ctx, c, request, replyTime)
	if err != nil {
		return "", err
	}
	return reply.Run, nil
}

// Find returns the run that a word means: an id, a name, of which the latest counts, or the beginning of one id alone.
func (c *Client) Find(ctx context.Context, word string) (transport.RunSummary, error) {
	runs, err := c.Runs(ctx)
	if err != nil {
		return transport.RunSummary{}, err
	}
	slices.Reverse(runs) // the latest first
	var begins []transport.RunSummary
	for _, r := range runs {
		switch {
		case string(r.Run) == word, r.Name == word && word != "":
			return r, nil
		case strings.HasPrefix(string(r.Run), word):
			begins = append(begins, r)
		}
	}
	none := func(format string, args ...any) error {
		return transport.Errorf(transport.NotFound, "find", format, args...)
	}
	switch {
	case len(begins) == 1 && word != "":
		return begins[0], nil
	case len(begins) > 1 && word != "":
		return transport.RunSummary{}, none("%d runs begin with %q: name one by its whole id: %s", len(begins), word, listOf(begins))
	case len(runs) == 0:
		return transport.RunSummary{}, none("the cluster has no run %q: it has none yet (drey submit begins one)", word)
	}
	return transport.RunSummary{}, none("the cluster has no run %q: it has %s", word, listOf(runs))
}

// Latest returns the run that was submitted last.
func (c *Client) Latest(ctx context.Context) (transport.RunSummary, error) {
	runs, err := c.Runs(ctx)
	if err != nil {
		return transport.RunSummary{}, err
	}
	if len(runs) == 0 {
		return transport.RunSummary{}, transport.Errorf(transport.NotFound, "find", "the cluster has no runs yet (drey submit begins one)")
	}
	return runs[len(runs)-1], nil
}

// listed is how many runs an error names.
const listed = 5

// listOf names the first of some runs.
func listOf(runs []transport.RunSummary) string {
	var names []string
	for _, r := range runs {
		if len(names) == listed {
			names = append(names, fmt.Sprintf("%d more (drey ls)", len(runs)-listed))
			break
		}
		names = append(names, fmt.Sprintf("%s (%s)", r.Run, r.State))
	}
	return strings.Join(names, ", ")
}

// Runs returns all runs, the latest last.
func (c *Client) Runs(ctx context.Context) ([]transport.RunSummary, error) {
	reply, err := ask[*transport.RunList](ctx, c, &transport.Runs{Command: c.command()}, replyTime)
	if err != nil {
		return nil, err
	}
	return reply.Runs, nil
}

// List returns all runs, the latest last, with what the coordinators' version tells of them: those of earlier ones leave out Details, People or both.
func (c *Client) List(ctx context.Context) (*transport.RunList, error) {
	var reply *transport.RunList
	var err error
	for _, m := range []*transport.Runs{{Details: true, People: true}, {Details: true}, {}} {
		m.Command = c.command()
		reply, err = ask[*transport.RunList](ctx, c, m, replyTime)
		if err == nil || transport.KindOf(err) != transport.Corrupt { // to them the request is one that they can't read
			break
		}
	}
	return reply, err
}

// Fleet is Workers with those that ended lately, in good order.
func (c *Client) Fleet(ctx context.Context) ([]transport.WorkerSummary, error) {
	reply, err := ask[*transport.WorkerList](ctx, c, &transport.Workers{Command: c.command(), Ended: true}, replyTime)
	if err != nil && transport.KindOf(err) == transport.Corrupt { // coordinators of an earlier version can't read the request
		return c.Workers(ctx)
	}
	if err != nil {
		return nil, err
	}
	return reply.Workers, nil
}

// Workers returns all workers, by name.
func (c *Client) Workers(ctx context.Context) ([]transport.WorkerSummary, error) {
	reply, err := ask[*transport.WorkerList](ctx, c, &transport.Workers{Command: c.command()}, replyTime)
	if err != nil {
		return nil, err
	}
	return reply.Workers, nil
}

// Holdings returns what workers have of the rows of a run whose passes they share.
func (c *Client) Holdings(ctx context.Context, run transport.RunID) ([]transport.HeldRows, error) {
	reply, err := ask[*transport.HoldingList](ctx, c, &transport.Holdings{Command: c.command(), Run: run}, replyTime)
	if err != nil {
		return nil, err
	}
	return reply.Workers, nil
}

// Page returns a link to the page that shows runs: for somebody who may change them there, or only look.
func (c *Client) Page(ctx context.Context, change bool) (string, error) {
	var request transport.Sealed = &transport.LookPage{Command: c.command()}
	if change {
		request = &transport.OpenPage{Command: c.command()}
	}
	reply, err := ask[*transport.PageLink](ctx, c, request, replyTime)
	if err != nil {
		return "", err
	}
	return reply.URL, nil
}

// Status returns how a run is.
func (c *Client) Status(ctx context.Context, run transport.RunID) (*transport.RunStatus, error) {
	return ask[*transport.RunStatus](ctx, c, &transport.Status{Command: c.command(), Run: run}, replyTime)
}

// Stop ends a run at once, with the draws that all chains have; with wait, once all have as many as the foremost, and some.
func (c *Client) Stop(ctx context.Context, run transport.RunID, reason string, wait bool) error {
	return c.done(ctx, &transport.Stop{Command: c.command(), Run: run, Reason: reason, Wait: wait})
}

// Extend has a run go on until each chain has target draws, or the time is over that it is allowed from now on, as in Submit.
func (c *Client) Extend(ctx context.Context, run transport.RunID, target, allowed uint64) error {
	return c.done(ctx, &transport.Extend{Command: c.command(), Run: run, Target: target, AllowedMillis: allowed})
}

// Resume has a run go on that was stopped or failed, for as long as it is allowed from now on, as in Submit.
func (c *Client) Resume(ctx context.Context, run transport.RunID, allowed uint64) error {
	return c.done(ctx, &transport.Resume{Command: c.command(), Run: run, AllowedMillis: allowed})
}

// Remove takes a run out of the cluster for good; one that goes on only with force.
func (c *Client) Remove(ctx context.Context, run transport.RunID, force bool) error {
	return c.done(ctx, &transport.Remove{Command: c.command(), Run: run, Force: force})
}

// Drain asks a worker to hand its packs over and finish.
func (c *Client) Drain(ctx context.Context, worker transport.PartyID) error {
	return c.done(ctx, &transport.DrainWorker{Command: c.command(), Worker: worker})
}

func (c *Client) done(ctx context.Context, request transport.Sealed) error {
	_, err := ask[*transport.Done](ctx, c, request, replyTime)
	return err
}
