package cli

import (
	"context"
	"errors"
	"net/url"

	"github.com/spf13/pflag"

	"github.com/drey-sampler/drey/internal/view/webhook"
)

// notifyFlag is --notify: a webhook that is called when a run ends.
type notifyFlag struct{ url string }

func (n *notifyFlag) add(f *pflag.FlagSet) {
	f.StringVar(&n.url, "notify", "", "`URL` to notify when the run ends or fails: a Slack, Mattermost or Discord webhook, or an ntfy topic")
}

func (n *notifyFlag) check() error {
	if u, err := url.Parse(n.url); n.url != "" && (err != nil || u.Scheme != "https" && u.Scheme != "http" || u.Host == "") {
		return usage("--notify: want a webhook URL, https://HOST/…") // the URL is a secret, so it is not echoed
	}
	return nil
}

// during calls run and posts its outcome. A failed notification does not affect the result.
func (n *notifyFlag) during(ctx context.Context, c *command, model string, run func() error) error {
	if err := n.check(); err != nil {
		return err
	}
	if n.url == "" {
		return run()
	}
	err := run()
	text := c.outcome
	switch {
	case errors.Is(err, errInterrupted):
		text = model + " was interrupted: " + err.Error()
	case err != nil && (text == "" || !errors.Is(err, errNotConverged)): // else the outcome has the warnings
		text = model + " failed: " + err.Error()
	}
	if problem := webhook.Post(context.WithoutCancel(ctx), n.url, text); problem != nil {
		c.note("Note: --notify: " + problem.Error() + ". The run is not affected.")
	}
	return err
}
