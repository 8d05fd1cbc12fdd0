// Package natsclient implements transport.Transport over NATS with JetStream. It has no server, so it suffices for
// programs that only submit runs, watch them or act as workers.
//
// This package is part of drey's implementation, and not meant for users.
//
// Queues and histories are file-backed streams, objects are in JetStream object stores, and broadcasts and requests are
// core NATS messages.
package natsclient

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	client "github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/drey-sampler/drey/pkg/transport"
)

// Config configures a connection.
type Config struct {
	URL      string            // server URL, or a comma-separated list
	Server   Server            // an in-process server, instead of a URL
	Party    transport.PartyID // the connecting party; also the user name and the reply inbox prefix
	Password string            // optional; credentials in URL take precedence
	TLS      *tls.Config       // nil for none
	Dial     Dialer            // for servers that are not directly reachable; nil dials URL
	// Relayed sends all JetStream requests through a Relay. The connection can then read objects and the history of
	// Events, and store objects in Inputs.
	Relayed bool
}

// Dialer makes a connection to any server of a cluster, such as one through a tunnel.
type Dialer func() (net.Conn, error)

// Dial calls d, ignoring the address.
func (d Dialer) Dial(_, _ string) (net.Conn, error) { return d() }

// Server is a NATS server in this process, as package nats starts it.
type Server interface{ InProcessConn() (net.Conn, error) }

// inboxes is the prefix of reply subjects. The party's name follows, so that no party can read another's replies.
const inboxes = "drey.inbox."

// connection is a transport over a connection to a server.
type connection struct {
	conn *client.Conn
	js   jetstream.JetStream
	done chan struct{} // closed by Close

	api      string      // prefix of the JetStream API's subjects
	relayed  string      // prefix of the party's subjects at the relay; "" without Config.Relayed
	rejected atomic.Bool // the server has rejected the credentials since the connection was lost
	failover *failover   // nil for an in-process server

	mu      sync.Mutex // guards the fields below
	closed  bool
	open    map[transport.Subscription]bool
	refused map[*context.CancelCauseFunc]string // subjects of calls in flight, which are cancelled if the server denies them
}

var _ transport.Transport = (*connection)(nil)

// Connect connects to a server that Prepare has set up. It reconnects automatically until Close.
func Connect(ctx context.Context, cfg Config) (transport.Transport, error) {
	return connect(ctx, cfg)
}

func connect(ctx context.Context, cfg Config) (*connection, error) {
	if !transport.IsToken(string(cfg.Party)) {
		return nil, transport.Errorf(transport.Invalid, "connect", "%q is not a valid party name: 1 to %d letters, digits, - and _", cfg.Party, transport.MaxToken)
	}
	c := &connection{done: make(chan struct{}), open: map[transport.Subscription]bool{}, refused: map[*context.CancelCauseFunc]string{}}
	options := []client.Option{
		client.Name("drey " + string(cfg.Party)), client.CustomInboxPrefix(inboxes + string(cfg.Party)),
		client.PingInterval(pingInterval), client.MaxPingsOutstanding(lostPings), client.MaxReconnects(-1),
		client.ReconnectWait(reconnectWait), client.ErrorHandler(c.problem), client.IgnoreAuthErrorAbort(),
		client.ReconnectHandler(func(*client.Conn) { c.rejected.Store(false) }),
	}
	once := dialTime
	if deadline, ok := ctx.Deadline(); ok {
		once = min(once, time.Until(deadline))
	}
	options = append(options, client.Timeout(once))
	if cfg.Server == nil && cfg.TLS != nil {
		options = append(options, client.Secure(cfg.TLS))
	}
	options = append(options, client.UserInfo(string(cfg.Party), cfg.Password))
	if cfg.Dial != nil {
		options = append(options, client.SetCustomDialer(cfg.Dial), client.SkipHostLookup(), client.IgnoreDiscoveredServers())
	}
	switch {
	case cfg.Server != nil:
		options = append(options, client.InProcessServer(cfg.Server))
	case cfg.URL == "":
		return nil, transport.Errorf(transport.Invalid, "connect", "%w", errNoServer)
	default:
		if err := CheckURL(cfg.URL); err != nil {
			return nil, err
		}
	}
	if cfg.Server == nil { // also with a single URL, which may be that of a load balancer
		c.failover = new(failover)
	}
	var err error
	if c.conn, err = client.Connect(cfg.URL, options...); err != nil {
		return nil, fault("connect", err)
	}
	if c.js, err = c.jetStream(cfg); err != nil {
		c.conn.Close()
		return nil, fault("connect", err)
	}
	return c, nil
}

// jetStream chooses between the server's JetStream API and the relay's.
func (c *connection) jetStream(cfg Config) (jetstream.JetStream, error) {
	if !cfg.Relayed {
		c.api = jetstream.DefaultAPIPrefix
		return jetstream.New(c.conn)
	}
	c.relayed = relayPrefix(cfg.Party)
	c.api = c.relayed + apiVerb + "."
	return jetstream.NewWithAPIPrefix(c.conn, c.api)
}

// schemes lists the URL schemes of NATS servers.
var schemes = []string{"nats", "tls", "ws", "wss"}

// CheckURL returns an error of kind Invalid unless list is a comma-separated list of NATS URLs.
func CheckURL(list string) error {
	for word := range strings.SplitSeq(list, ",") {
		u, err := url.Parse(strings.TrimSpace(word))
		if err != nil || !slices.Contains(schemes, u.Scheme) || u.Hostname() == "" {
			return transport.Errorf(transport.Invalid, "connect", "%q is not a cluster URL: want nats://HOST:PORT", word)
		}
	}
	return nil
}

// Redacted masks the passwords and tokens in a comma-separated list of URLs, for logs and messages.
func Redacted(list string) string {
	words := strings.Split(list, ",")
	for i, word := range words {
		if u, err := url.Parse(strings.TrimSpace(word)); err == nil && u.User != nil {
			if _, ok := u.User.Password(); !ok { // a token
				u.User = url.User("xxxxx")
			}
			words[i] = u.Redacted()
		}
	}
	return strings.Join(words, ",")
}

// A crashed or suspended server is silent. After lostPings unanswered pings the client tries another server, before its
// leases expire.
const (
	pingInterval = 3 * time.Second
	lostPings    = 2
)

// Each connection attempt takes at most dialTime per server, including TLS, so that with two of three servers gone the
// third is reached before a lease expires. The pause between attempts is short relative to a lease and long relative to
// an attempt.
const (
	dialTime      = 5 * time.Second
	reconnectWait = 200 * time.Millisecond
)

// problem handles asynchronous errors. A denied publication cancels the call that awaits its acknowledgement.
func (c *connection) problem(_ *client.Conn, _ *client.Subscription, err error) {
	if errors.Is(err, client.ErrAuthorization) {
		c.rejected.Store(true)
	}
	if !errors.Is(err, client.ErrPermissionViolation) {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for cancel, subject := range c.refused {
		if strings.Contains(err.Error(), `"`+subject+`"`) {
			(*cancel)(transport.Errorf(transport.Refused, "publish", "the server does not let this user publish on %s", subject))
		}
	}
}

// refusable returns a context that is cancelled when the server denies publishing on subject, or the connection closes.
func (c *connection) refusable(ctx context.Context, subject string) (context.Context, func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	key := &cancel
	c.mu.Lock()
	defer c.mu.Unlock()
	c.refused[key] = subject
	if c.closed {
		cancel(errClosed("publish"))
	}
	return ctx, func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		delete(c.refused, key)
		cancel(nil)
	}
}

var errNoServer = errors.New("no URL or in-process server to connect to")

// errClosed is what everything returns after Close.
func errClosed(op string) error {
	return transport.Errorf(transport.Unavailable, op, "the connection or the subscription is closed")
}

// fault assigns a Kind to a client or server error.
func fault(op string, err error) error {
	var own *transport.Error
	if errors.As(err, &own) {
		return err
	}
	kind := transport.Unavailable
	var untrusted *tls.CertificateVerificationError
	var alert *net.OpError // crypto/tls reports the peer's alerts as this type
	switch {
	case errors.As(err, &untrusted), errors.As(err, &alert) && alert.Op == "remote error":
		kind = transport.Refused
	case isAny(err, jetstream.ErrObjectNotFound, jetstream.ErrBucketNotFound, jetstream.ErrStreamNotFound, jetstream.ErrConsumerNotFound):
		kind = transport.NotFound
	case isAny(err, client.ErrPermissionViolation, client.ErrAuthorization, client.ErrAuthExpired):
		kind = transport.Refused
	case isAny(err, client.ErrMaxPayload, client.ErrBadSubject):
		kind = transport.Invalid
	case isAny(err, jetstream.ErrDigestMismatch):
		kind = transport.Corrupt
	}
	return transport.Errorf(kind, op, "%w", err)
}

func isAny(err error, targets ...error) bool {
	for _, t := range targets {
		if errors.Is(err, t) {
			return true
		}
	}
	return false
}

func (c *connection) Close() error {
	c.mu.Lock()
	if c.closed {
		c.mu.Unlock()
		return nil
	}
	c.closed = true
	close(c.done)
	subscriptions := make([]transport.Subscription, 0, len(c.open))
	for s := range c.open {
		subscriptions = append(subscriptions, s)
	}
	for cancel := range c.refused {
		(*cancel)(errClosed("publish"))
	}
	c.mu.Unlock()
	var errs []error
	for _, s := range subscriptions {
		errs = append(errs, s.Close())
	}
	c.conn.Close()
	return errors.Join(errs...)
}

// adopt registers a subscription to be closed with the connection.
func (c *connection) adopt(s transport.Subscription) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return errClosed("subscribe")
	}
	c.open[s] = true
	return nil
}

func (c *connection) forget(s transport.Subscription) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.open, s)
}
