package remote

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/drey-sampler/drey/internal/cluster/auth"
	"github.com/drey-sampler/drey/internal/cluster/client"
	"github.com/drey-sampler/drey/internal/cluster/sink"
	"github.com/drey-sampler/drey/internal/provision"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/pkg/transport"
	"github.com/drey-sampler/drey/pkg/transport/natsclient"
)

// This file finds a cluster and connects to it, in the same way for commands and for Go programs.

// Environment variables with the defaults of a Cluster. An empty DREY_CLUSTER disables the default cluster.
const (
	ClusterVariable = "DREY_CLUSTER"
	CertsVariable   = "DREY_CERTS"
)

// Cluster is a user's choice of a cluster.
type Cluster struct {
	Address string    // a URL, or a name from drey up; "" for the default
	Certs   string    // the directory of credentials; "" for the default
	Notices io.Writer // receives lines for the user, such as why it is waiting
}

// Credentials loads the directory Certs, or else a default one. It returns nil if both are empty.
func (c Cluster) Credentials(otherwise string) (*auth.Credentials, error) {
	dir := cmp.Or(c.Certs, otherwise)
	if dir == "" {
		return nil, nil
	}
	out, err := auth.Load(dir)
	if err != nil {
		return nil, inputError("--certs %s: %s (drey certs creates credentials)", dir, err.Error())
	}
	return out, nil
}

// Provisioned returns the cluster of drey up that the name or URL selects, by default the latest. It returns nil for
// any other cluster, or none.
func (c Cluster) Provisioned() *provision.Cluster {
	word, given := os.LookupEnv(ClusterVariable)
	if c.Address != "" {
		word, given = c.Address, true
	}
	if given && word == "" {
		return nil
	}
	for _, m := range provision.List() {
		if !given || word == m.Name() || word == m.URL {
			return m
		}
	}
	return nil
}

// URL returns the selected cluster's URL, or "".
func (c Cluster) URL() string {
	if m := c.Provisioned(); m != nil {
		return m.URL
	}
	return cmp.Or(c.Address, os.Getenv(ClusterVariable))
}

// Connect calls f with a connection to the cluster.
func (c Cluster) Connect(ctx context.Context, f func(*client.Client) error) error {
	url, certs := c.URL(), os.Getenv(CertsVariable)
	if url == "" {
		return inputError("no cluster is named: start one on this machine with drey up local, "+
			"or name one with --cluster nats://HOST:PORT or $%s", ClusterVariable)
	}
	if m := c.Provisioned(); m != nil {
		if m.Elsewhere() {
			return c.ConnectThroughTunnel(ctx, m, f)
		}
		if err := m.RequireReachable(); err != nil {
			return err
		}
		certs = m.Credentials()
	} else if !strings.Contains(url, "://") {
		return inputError("there is no cluster %q on this machine (drey up lists them); others are named by their URL, nats://HOST:PORT", url)
	}
	credentials, err := c.Credentials(certs)
	if err != nil {
		return err
	}
	return c.withConnection(func() (*client.Client, error) { return client.Dial(ctx, url, credentials) }, url, f)
}

// ConnectThroughTunnel calls f with a connection to a remote cluster of drey up, through a tunnel that lasts for the
// call.
func (c Cluster) ConnectThroughTunnel(ctx context.Context, m *provision.Cluster, f func(*client.Client) error) error {
	credentials, err := c.Credentials(m.Credentials())
	if err != nil {
		return err
	}
	way := m.Way(ctx)
	defer way.Close()
	return c.withConnection(func() (*client.Client, error) {
		conn, err := client.DialThrough(ctx, way.Dial, "nats://127.0.0.1:4222", credentials) // a name in every coordinator's certificate
		if why := way.Err(); why != nil {
			return nil, fmt.Errorf("the cluster %s is unreachable: %s (drey up shows its status; %s repairs it)", m.Name(), why.Error(), m.RestartCommand())
		}
		return conn, err
	}, m.URL, f)
}

// withConnection calls f with a connection to the cluster at a URL.
func (c Cluster) withConnection(dial func() (*client.Client, error), url string, f func(*client.Client) error) (err error) {
	conn, err := dial()
	if err != nil {
		return Rejection(err)
	}
	conn.Waiting = func(reason error) {
		_, _ = fmt.Fprintf(c.Notices, "waiting for the cluster at %s: %s\n", natsclient.Redacted(url), waitReason(reason))
	}
	defer func() { err = errors.Join(err, conn.Close()) }()
	return f(conn)
}

// RecordDownload records that a run was downloaded into dir, so that drey down need not ask about it. A failure only
// causes a needless question.
func (c Cluster) RecordDownload(run transport.RunID, dir string) {
	m := c.Provisioned()
	if m == nil {
		return
	}
	if at, err := sink.Look(dir); err == nil {
		_ = m.Keep(string(run), at.Committed)
	}
}

// waitReason explains why a cluster does not answer yet.
func waitReason(reason error) string {
	if errors.Is(reason, natsclient.ErrLost) {
		return "the connection is lost, and the address does not answer: " +
			"check the coordinator and any kubectl port-forward or SSH tunnel"
	}
	if errors.Is(reason, context.DeadlineExceeded) || strings.Contains(reason.Error(), context.DeadlineExceeded.Error()) {
		return "no coordinator answers"
	}
	return fmt.Sprintf("no coordinator leads it yet (%s); if this persists, see their logs (a full disk, for example)", reason.Error())
}

// Rejection turns a cluster's rejection of a request into a plan.InputError. It returns other errors as they are.
func Rejection(err error) error {
	if kind := transport.KindOf(err); kind != transport.NotFound && kind != transport.Invalid {
		return err
	}
	if e, ok := err.(*transport.Error); ok { // users don't need its kind and operation
		err = e.Err
	}
	return &plan.InputError{Err: err}
}

func inputError(format string, args ...any) error {
	return &plan.InputError{Err: message.Errorf(format, args...)}
}
