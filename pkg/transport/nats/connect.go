package nats

import (
	"context"
	"crypto/tls"

	"github.com/drey-sampler/drey/pkg/transport"
	"github.com/drey-sampler/drey/pkg/transport/natsclient"
)

// Config configures a connection.
type Config struct {
	URL      string            // server URL, or a comma-separated list
	Server   *Server           // an in-process server, instead of a URL
	Party    transport.PartyID // the connecting party; also the user name and the reply inbox prefix
	Password string            // optional; credentials in URL take precedence
	TLS      *tls.Config       // nil for none
}

// client converts c to a natsclient.Config. An in-process connection authenticates with the server's secret.
func (c *Config) client() natsclient.Config {
	out := natsclient.Config{URL: c.URL, Party: c.Party, Password: c.Password, TLS: c.TLS}
	if c.Server != nil {
		out.Server, out.Password = c.Server, c.Server.secret
	}
	return out
}

// Connect is like natsclient.Connect but also accepts an in-process Server.
func Connect(ctx context.Context, cfg Config) (transport.Transport, error) {
	return natsclient.Connect(ctx, cfg.client())
}

// Prepare is like natsclient.Prepare but also accepts an in-process Server.
func Prepare(ctx context.Context, cfg Config, limits transport.Limits, copies int) error {
	return natsclient.Prepare(ctx, cfg.client(), limits, copies)
}

// Relay is like natsclient.Relay but also accepts an in-process Server.
func Relay(ctx context.Context, cfg Config) (stop func() error, err error) {
	return natsclient.Relay(ctx, cfg.client())
}

// CheckURL is natsclient.CheckURL.
func CheckURL(list string) error { return natsclient.CheckURL(list) }

// Redacted is natsclient.Redacted.
func Redacted(list string) string { return natsclient.Redacted(list) }
