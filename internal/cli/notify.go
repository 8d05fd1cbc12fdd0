package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/spf13/pflag"
)

// notifyFlag is where the end of a run is told.
type notifyFlag struct{ url string }

func (n *notifyFlag) add(f *pflag.FlagSet) {
	f.StringVar(&n.url, "notify", "", "`URL` to notify when the run ends or fails: a Slack, Mattermost or Discord webhook, or an ntfy topic")
}

func (n *notifyFlag) check() error {
	if u, err := url.Parse(n.url); n.url != "" && (err != nil || u.Scheme != "https" && u.Scheme != "http" || u.Host == "") {
		return usage("--notify: want a webhook URL, https://HOST/…") // which is a secret, and isn't repeated
	}
	return nil
}

// mostNotifying is how long a hook may take.
const mostNotifying = 10 * time.Second

// during does a run, and tells how it went. What it can't tell changes nothing about the run.
func (n *notifyFlag) during(ctx context.Context, c *command, model string, run func() error) error {
	if err := n.check(); err != nil {
		return err
	}
	if n.url == "" {
		return run()
	}
	err := run()
	text := c.summed
	switch {
	case errors.Is(err, errInterrupted):
		text = model + " was interrupted: " + err.Error()
	case err != nil:
		text = model + " failed: " + err.Error()
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), mostNotifying)
	defer cancel()
	if problem := notify(ctx, n.url, text); problem != nil {
		c.note("Note: --notify: " + problem.Error() + ". The run is not affected.")
	}
	return err
}

// worded returns a text as a host takes it: Slack, Mattermost, Rocket.Chat and Google Chat read text, Discord reads content. ntfy shows the body as it is.
func worded(host, text string) (body []byte, kind string, err error) {
	if strings.Contains(host, "ntfy") {
		return []byte(text), "text/plain; charset=utf-8", nil
	}
	body, err = json.Marshal(map[string]string{"text": text, "content": text})
	return body, "application/json", err
}

// notify posts a text to a hook.
func notify(ctx context.Context, address, text string) error {
	const longest = 1900 // letters: Discord takes 2,000
	if letters := []rune(text); len(letters) > longest {
		text = string(letters[:longest]) + "…"
	}
	u, err := url.Parse(address)
	if err != nil {
		return errors.New("invalid URL")
	}
	body, kind, err := worded(u.Hostname(), text)
	if err != nil {
		return err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, address, bytes.NewReader(body))
	if err != nil {
		return errors.New("invalid URL")
	}
	request.Header.Set("Content-Type", kind)
	client := http.Client{CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	answer, err := client.Do(request)
	if err != nil {
		if e := new(url.Error); errors.As(err, &e) { // whose text has the address
			err = e.Err
		}
		return fmt.Errorf("cannot reach %s: %w", u.Host, err)
	}
	defer answer.Body.Close()
	said, _ := io.ReadAll(io.LimitReader(answer.Body, 200)) // only for people
	if answer.StatusCode >= 300 {
		return fmt.Errorf("%s answers %s %s", u.Host, answer.Status, strings.TrimSpace(string(said)))
	}
	return nil
}
