// Package client is the user's side of a cluster: it submits runs, watches them and downloads their results. Every
// request carries an idempotency key, so the client retries it with exponential backoff through leader elections and
// outages.
package client

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/auth"
	"github.com/drey-sampler/drey/internal/cluster/feature"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/pkg/transport"
	"github.com/drey-sampler/drey/pkg/transport/natsclient"
)

// Client is a user's connection to a cluster. It is safe for concurrent use. While the cluster has no leader, its
// methods retry until ctx ends.
type Client struct {
	transport   transport.Transport
	party       transport.PartyID
	incarnation uint64
	sequence    atomic.Uint64
	unanswered  atomic.Int32     // requests that have waited for slowReplyTime
	signing     *auth.SigningKey // nil if runs are not signed
	viewer      bool             // its credentials are read-only
	plans       bool             // it is from ForPlanner

	// Waiting, if not nil, is called once per request that has gone unanswered for a while, with the reason, unless
	// another request is waiting already. Set it before using the client.
	Waiting func(reason error)
	// Fetching, if not nil, is called repeatedly with the progress of Pull. Set it before calling Pull.
	Fetching func(Fetching)
}

// New returns a client that uses a transport under a party name unique to this process. With a signing key, it signs
// the runs it submits.
func New(t transport.Transport, party transport.PartyID, signing *auth.SigningKey) (*Client, error) {
	var b [8]byte
	if _, err := rand.Read(b[:]); err != nil {
		return nil, err
	}
	return &Client{transport: t, party: party, incarnation: binary.LittleEndian.Uint64(b[:]), signing: signing}, nil
}

// dialTimeout bounds the time to connect to a cluster.
const dialTimeout = 10 * time.Second

// Dial connects to the cluster at a URL or a comma-separated list of URLs. credentials is nil if the cluster needs
// none.
func Dial(ctx context.Context, at string, credentials *auth.Credentials) (*Client, error) {
	return DialThrough(ctx, nil, at, credentials)
}

// DialThrough is Dial with a custom dialer, for a cluster that is not directly reachable.
func DialThrough(ctx context.Context, through natsclient.Dialer, at string, credentials *auth.Credentials) (*Client, error) {
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	party, err := auth.NewParty(credentials, "client")
	if err != nil {
		return nil, err
	}
	cfg := natsclient.Config{URL: at, Party: party, Dial: through}
	var signing *auth.SigningKey
	if credentials != nil {
		cfg.TLS, signing = credentials.ClientTLS(), credentials.Signing
		cfg.Relayed = credentials.Identity.Role.Personal()
		if role := credentials.Identity.Role; role == auth.Worker || role == auth.Server {
			return nil, transport.Errorf(transport.Invalid, "connect", "the credentials are for a %s, not a client", role)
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
		return nil, fmt.Errorf("no response from %s: is a coordinator running there (drey coordinator), and is its port open? (%w)", at, inner(err))
	case kind == transport.Refused:
		return nil, fmt.Errorf("the cluster at %s %w", at, credentials.Refused(inner(err)))
	default:
		return nil, fmt.Errorf("connect to the cluster at %s: %w", at, inner(err))
	}
	c, err := New(t, party, signing)
	if err != nil {
		return nil, errors.Join(err, t.Close())
	}
	c.viewer = credentials != nil && (credentials.Identity.Role == auth.Viewer || credentials.Identity.Role == auth.Reader)
	return c, nil
}

// inner unwraps a transport error.
func inner(err error) error {
	if e := (*transport.Error)(nil); errors.As(err, &e) && e.Err != nil {
		return e.Err
	}
	return err
}

// Close closes the connection.
func (c *Client) Close() error { return c.transport.Close() }

// command returns the identifier for a new request.
func (c *Client) command() transport.Command {
	return transport.Command{Party: c.party, Incarnation: c.incarnation, Sequence: c.sequence.Add(1)}
}

// Request timeouts and backoff.
const (
	replyTimeout  = 5 * time.Second // after this a request is considered lost
	slowReplyTime = 3 * time.Second // after this the user is told that there is no reply
	minBackoff    = 50 * time.Millisecond
	maxBackoff    = time.Second
)

// ask sends a request and retries until it is answered. Duplicates are executed only once.
func ask[R transport.Message](ctx context.Context, c *Client, request transport.Sealed, within time.Duration) (R, error) {
	return askLonger[R](ctx, c, request, within, within)
}

// askLonger is like ask, but doubles the timeout after each attempt that times out, up to most.
func askLonger[R transport.Message](ctx context.Context, c *Client, request transport.Sealed, within, most time.Duration) (R, error) {
	if c.viewer && auth.Changes(request) {
		var none R
		return none, errReadOnly
	}
	begun, told := time.Now(), c.Waiting == nil
	for pause := minBackoff; ; pause = min(2*pause, maxBackoff) {
		once, cancel := context.WithTimeout(ctx, within)
		reply, err := transport.Ask[R](once, c.transport, request)
		if once.Err() != nil {
			within = min(2*within, most)
		}
		cancel()
		if err == nil || transport.KindOf(err) != transport.Unavailable {
			return reply, feature.CheckDecoded(err)
		}
		if errors.Is(err, natsclient.ErrRejected) {
			return reply, errRevoked
		}
		if far, prepares := transport.Prepares(err); prepares {
			within, most = preparingTimeout, preparingTimeout
			c.reportProgress(Fetching{Prepared: far})
		} else if !told && time.Since(begun) >= slowReplyTime {
			told = true
			if c.unanswered.Add(1) == 1 {
				c.Waiting(inner(err))
			}
			defer c.unanswered.Add(-1)
		}
		if concurrent.Sleep(ctx, pause) != nil {
			return reply, fmt.Errorf("the cluster does not answer: %w; the last attempt: %w", context.Cause(ctx), err)
		}
	}
}

// errReadOnly rejects a viewer's attempt to make a change. The cluster would reject it too, with a less helpful
// message.
var errReadOnly = transport.Errorf(transport.Invalid, "client", "these credentials (%s) may look at runs and fetch them, not change anything: use those of a %s", auth.Viewer, auth.Client)

// errRevoked ends the retries of a client that the cluster has disconnected and does not admit again.
var errRevoked = transport.Errorf(transport.Refused, "", "the cluster no longer accepts these credentials: they have been revoked")

// MayChange returns an error if the client's credentials are read-only.
func (c *Client) MayChange() error {
	if c.viewer {
		return errReadOnly
	}
	return nil
}

// MaySubmit returns the error with which the cluster would refuse any run of this client. It submits an empty manifest, of
// which the coordinator verifies only the signature.
func (c *Client) MaySubmit(ctx context.Context) error {
	request := &transport.Submit{Command: c.command(), Manifest: transport.Payload{Digest: transport.DigestOf(nil)}}
	if c.signing != nil {
		request.Key, request.Signature = c.signing.Sign(nil)
	}
	_, err := ask[*transport.Done](ctx, c, request, replyTimeout)
	return err
}

// Ready waits until the cluster responds, so that a run's inputs can be uploaded.
func (c *Client) Ready(ctx context.Context) error {
	if err := c.MayChange(); err != nil {
		return err
	}
	if c.plans { // it may not list the runs
		return c.MaySubmit(ctx)
	}
	_, err := c.Runs(ctx)
	return err
}

// Submit starts a run whose programs and data have been uploaded. name is an optional label. If allowed is not 0, the
// run stops after that many milliseconds of work.
func (c *Client) Submit(ctx context.Context, m *transport.Manifest, name string, allowed uint64) (transport.RunID, error) {
	reply, err := c.submit(ctx, m, name, allowed)
	if err != nil {
		return "", err
	}
	return reply.Run, nil
}

func (c *Client) submit(ctx context.Context, m *transport.Manifest, name string, allowed uint64) (*transport.Submitted, error) {
	text, err := transport.Encode(m)
	if err != nil {
		return nil, err
	}
	request := &transport.Submit{Command: c.command(), Name: name, AllowedMillis: allowed}
	if c.signing != nil {
		request.Key, request.Signature = c.signing.Sign(text)
	}
	if request.Manifest, err = transport.Pack(ctx, c.Put(), text); err != nil {
		return nil, err
	}
	reply, err := ask[*transport.Submitted](ctx, c, request, replyTimeout)
	if transport.KindOf(err) == transport.Corrupt { // it cannot decode what this version has encoded
		return nil, fmt.Errorf("the coordinator is too old for this run (%w). Upgrade it, or submit with its version of drey", err)
	}
	return reply, err
}

// Runs returns all runs, oldest first.
func (c *Client) Runs(ctx context.Context) ([]transport.RunSummary, error) {
	reply, err := ask[*transport.RunList](ctx, c, &transport.Runs{Command: c.command()}, replyTimeout)
	if err != nil {
		return nil, err
	}
	return reply.Runs, nil
}

// List is Runs with all details.
func (c *Client) List(ctx context.Context) (*transport.RunList, error) {
	request := &transport.Runs{Command: c.command(), Details: true, People: true, Convergence: true, Stalls: true, Phases: true, Verdicts: true}
	return ask[*transport.RunList](ctx, c, request, replyTimeout)
}

// Fleet is like Workers, but includes those that recently exited cleanly.
func (c *Client) Fleet(ctx context.Context) ([]transport.WorkerSummary, error) {
	return c.listWorkers(ctx, true)
}

// Workers returns all workers, sorted by name.
func (c *Client) Workers(ctx context.Context) ([]transport.WorkerSummary, error) {
	return c.listWorkers(ctx, false)
}

func (c *Client) listWorkers(ctx context.Context, ended bool) ([]transport.WorkerSummary, error) {
	reply, err := ask[*transport.WorkerList](ctx, c, &transport.Workers{Command: c.command(), Ended: ended, Notes: true, Nodes: true}, replyTimeout)
	if err != nil {
		return nil, err
	}
	return reply.Workers, nil
}

// About is Workers with the coordinator's version, whether it scales the workers, and their features.
func (c *Client) About(ctx context.Context) (*transport.WorkerList, error) {
	return ask[*transport.WorkerList](ctx, c, &transport.Workers{Command: c.command(), About: true, Classes: true, Notes: true}, replyTimeout)
}

// Holdings returns the rows that each worker holds for a run with shared passes.
func (c *Client) Holdings(ctx context.Context, run transport.RunID) ([]transport.HeldRows, error) {
	reply, err := ask[*transport.HoldingList](ctx, c, &transport.Holdings{Command: c.command(), Run: run}, replyTimeout)
	if err != nil {
		return nil, err
	}
	return reply.Workers, nil
}

// Page returns a link to the dashboard, which is read-only unless change is true.
func (c *Client) Page(ctx context.Context, change bool) (string, error) {
	var request transport.Sealed = &transport.LookPage{Command: c.command()}
	if change {
		request = &transport.OpenPage{Command: c.command()}
	}
	reply, err := ask[*transport.PageLink](ctx, c, request, replyTimeout)
	if err != nil {
		return "", err
	}
	return reply.URL, nil
}

// Status returns a run's status.
func (c *Client) Status(ctx context.Context, run transport.RunID) (*transport.RunStatus, error) {
	return ask[*transport.RunStatus](ctx, c, &transport.Status{Command: c.command(), Run: run, Phase: true, Verdict: true}, replyTimeout)
}

// Stop ends a run immediately, keeping the draws that all chains have. With wait, it ends once every chain has caught
// up with the leading one and has at least some draws.
func (c *Client) Stop(ctx context.Context, run transport.RunID, reason string, wait bool) error {
	return c.done(ctx, &transport.Stop{Command: c.command(), Run: run, Reason: reason, Wait: wait})
}

// Extend continues a run until each chain has target draws. allowed is a time limit as in Submit, counted from now.
func (c *Client) Extend(ctx context.Context, run transport.RunID, target, allowed uint64) error {
	return c.done(ctx, &transport.Extend{Command: c.command(), Run: run, Target: target, AllowedMillis: allowed})
}

// Resume continues a stopped or failed run. allowed is a time limit as in Submit, counted from now.
func (c *Client) Resume(ctx context.Context, run transport.RunID, allowed uint64) error {
	return c.done(ctx, &transport.Resume{Command: c.command(), Run: run, AllowedMillis: allowed})
}

// Remove deletes a run from the cluster permanently. An active run is removed only with force.
func (c *Client) Remove(ctx context.Context, run transport.RunID, force bool) error {
	return c.done(ctx, &transport.Remove{Command: c.command(), Run: run, Force: force})
}

// Drain asks a worker to release its packs and exit.
func (c *Client) Drain(ctx context.Context, worker transport.PartyID) error {
	return c.done(ctx, &transport.DrainWorker{Command: c.command(), Worker: worker})
}

func (c *Client) done(ctx context.Context, request transport.Sealed) error {
	_, err := ask[*transport.Done](ctx, c, request, replyTimeout)
	return err
}
