// Package webhook posts short notifications to chat services: Slack, Mattermost, Discord, ntfy and their like.
package webhook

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
)

// timeout bounds a request.
const timeout = 10 * time.Second

// encode returns the request body for a host. Slack, Mattermost, Rocket.Chat and Google Chat read the key text, Discord
// reads content, and ntfy shows the body as it is.
func encode(host, text string) (body []byte, kind string, err error) {
	if strings.Contains(host, "ntfy") {
		return []byte(text), "text/plain; charset=utf-8", nil
	}
	body, err = json.Marshal(map[string]string{"text": text, "content": text})
	return body, "application/json", err
}

// Post sends a text to a webhook. The URL is a secret, so errors name only its host, and redirects are not followed.
func Post(ctx context.Context, address, text string) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	const longest = 1900 // characters; Discord accepts 2,000
	if runes := []rune(text); len(runes) > longest {
		text = string(runes[:longest]) + "…"
	}
	u, err := url.Parse(address)
	if err != nil {
		return errors.New("invalid URL")
	}
	body, kind, err := encode(u.Hostname(), text)
	if err != nil {
		return err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, address, bytes.NewReader(body))
	if err != nil {
		return errors.New("invalid URL")
	}
	request.Header.Set("Content-Type", kind)
	client := http.Client{CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	response, err := client.Do(request)
	if err != nil {
		if e := new(url.Error); errors.As(err, &e) { // its text has the URL
			err = e.Err
		}
		return fmt.Errorf("cannot reach %s: %w", u.Host, err)
	}
	defer response.Body.Close()
	reply, _ := io.ReadAll(io.LimitReader(response.Body, 200)) // only for the message
	if response.StatusCode >= 300 {
		return fmt.Errorf("%s answers %s %s", u.Host, response.Status, strings.TrimSpace(string(reply)))
	}
	return nil
}
