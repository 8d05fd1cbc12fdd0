package simulation

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"os"
	"slices"
	"sync/atomic"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator/replica"
	"github.com/drey-sampler/drey/internal/system/concurrent"
)

// sockets is a coordinator's end of Raft's network. As with TCP, bytes arrive in order, and a partition delays them
// until it heals. They are lost if their sender crashes first.
type sockets struct {
	cluster *cluster
	process *process
}

var errRefused = errors.New("connection refused")

func (s sockets) Listen(string) (net.Listener, error) {
	ctx, cancel := context.WithCancel(s.process.ctx)
	l := &listener{ctx: ctx, cancel: cancel, dialled: make(chan net.Conn)}
	s.process.listener.Store(l)
	return l, nil
}

func (s sockets) Dial(ctx context.Context, addr string) (net.Conn, error) {
	s.cluster.mu.Lock()
	from, to := s.process, s.cluster.processes[slices.IndexFunc(peers, func(p replica.Peer) bool { return p.Addr == addr })]
	s.cluster.mu.Unlock()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(from.ctx, cancel)() // a crashed process must not outlive its schedule
	if wait := max(from.cutFor(to), to.cutFor(from)); wait > 0 && concurrent.Sleep(ctx, wait) != nil {
		return nil, ctx.Err()
	}
	l := to.listener.Load()
	if l == nil || l.ctx.Err() != nil || from.ctx.Err() != nil {
		return nil, errRefused
	}
	client, server := s.newConn(from.ctx, from, to), s.newConn(l.ctx, to, from)
	client.peer, server.peer = server, client
	select {
	case l.dialled <- server:
		return client, nil
	case <-l.ctx.Done():
		return nil, errRefused
	}
}

// cutFor returns how much longer p's Raft traffic to a peer is held back.
func (p *process) cutFor(peer *process) time.Duration {
	return max(0, time.Until(time.Unix(0, p.cutUntil[peer.index].Load())))
}

// latency returns the delay of a write. On lossy links, some need a retransmission.
func (c *cluster) latency() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.random.Float64() >= c.plan.Delay {
		return 0
	}
	return time.Duration(c.random.IntN(500)) * time.Millisecond
}

type listener struct {
	ctx     context.Context // ends on Close
	cancel  context.CancelFunc
	dialled chan net.Conn
}

func (l *listener) Accept() (net.Conn, error) {
	select {
	case c := <-l.dialled:
		return c, nil
	case <-l.ctx.Done():
		return nil, net.ErrClosed
	}
}

func (l *listener) Close() error {
	l.cancel()
	return nil
}

func (l *listener) Addr() net.Addr { return &net.TCPAddr{} }

// conn is one end of a connection. A deadline applies only to later reads.
type conn struct {
	cluster       *cluster
	local, remote *process
	peer          *conn
	ctx           context.Context // ends on Close
	cancel        context.CancelFunc
	inbox         chan segment
	unread        []byte
	deadline      atomic.Pointer[time.Time]
}

// segment is the bytes of one write.
type segment struct {
	data    []byte
	arrives time.Time
}

// window is the number of unread segments at which a write blocks. Raft waits for a reply long before that.
const window = 16

func (s sockets) newConn(ctx context.Context, local, remote *process) *conn {
	c := &conn{cluster: s.cluster, local: local, remote: remote, inbox: make(chan segment, window)}
	c.ctx, c.cancel = context.WithCancel(ctx)
	return c
}

func (c *conn) Write(data []byte) (int, error) {
	delay := c.cluster.latency() + c.local.cutFor(c.remote)
	if c.ctx.Err() != nil {
		return 0, net.ErrClosed
	}
	select {
	case c.peer.inbox <- segment{bytes.Clone(data), time.Now().Add(delay)}:
		return len(data), nil
	case <-c.peer.ctx.Done():
		return 0, io.ErrClosedPipe
	}
}

func (c *conn) Read(into []byte) (n int, err error) {
	if len(c.unread) == 0 {
		c.unread, err = c.receive()
	}
	n = copy(into, c.unread)
	c.unread = c.unread[n:]
	return n, err
}

// receive waits for the next segment to arrive.
func (c *conn) receive() ([]byte, error) {
	var expired <-chan time.Time
	if deadline := c.deadline.Load(); deadline != nil && !deadline.IsZero() {
		timer := time.NewTimer(time.Until(*deadline))
		defer timer.Stop()
		expired = timer.C
	}
	var s segment
	select {
	case s = <-c.inbox:
	case <-c.peer.ctx.Done():
		if len(c.inbox) == 0 {
			return nil, io.EOF
		}
		s = <-c.inbox
	case <-c.ctx.Done():
		return nil, net.ErrClosed
	case <-expired:
		return nil, os.ErrDeadlineExceeded
	}
	if !s.arrives.After(time.Now()) {
		return s.data, nil
	}
	select {
	case <-time.After(time.Until(s.arrives)):
		return s.data, nil
	case <-c.remote.ctx.Done():
	case <-c.ctx.Done():
	case <-expired:
	}
	c.cancel() // later segments must not overtake this one
	return nil, net.ErrClosed
}

func (c *conn) Close() error {
	c.cancel()
	return nil
}

func (c *conn) SetReadDeadline(t time.Time) error {
	c.deadline.Store(&t)
	return nil
}

func (c *conn) SetDeadline(t time.Time) error    { return c.SetReadDeadline(t) }
func (c *conn) SetWriteDeadline(time.Time) error { return nil }
func (c *conn) LocalAddr() net.Addr              { return &net.TCPAddr{} }
func (c *conn) RemoteAddr() net.Addr             { return &net.TCPAddr{} }
