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
	"strconv"
	"strings"
	"time"
)

// Limits on a notification, which delays the end of a command.
const (
	timeout    = 10 * time.Second // of one request
	maxRetries = 4
	maxWait    = time.Minute // between requests, in total
)

// encode returns the request body for a host. Slack, Mattermost, Rocket.Chat and Google Chat read the key text, Discord
// reads content, and ntfy shows the body as it is.
func encode(host, text string) (body []byte, kind string, err error) {
	if strings.Contains(host, "ntfy") {
		return []byte(text), "text/plain; charset=utf-8", nil
	}
	body, err = json.Marshal(map[string]string{"text": text, "content": text})
	return body, "application/json", err
}

// Post sends a text to a webhook. If the service limits its rate (status 429), Post waits as long as it asks and tries
// again. The URL is a secret, so errors name only its host, and redirects are not followed.
func Post(ctx context.Context, address, text string) error {
	return post(ctx, address, text, time.After)
}

func post(ctx context.Context, address, text string, after func(time.Duration) <-chan time.Time) error {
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
	for retries, left := 0, maxWait; ; retries++ {
		err := send(ctx, u, kind, body)
		var limited *rateLimitError
		if !errors.As(err, &limited) || retries == maxRetries {
			return err
		}
		wait := retryDelay(limited.retryAfter, time.Now(), time.Second<<retries)
		if wait > left {
			return fmt.Errorf("%w, and asks to wait %v", err, wait.Round(time.Second))
		}
		left -= wait
		select {
		case <-after(wait):
		case <-ctx.Done():
			return err
		}
	}
}

// rateLimitError is a response with status 429.
type rateLimitError struct {
	error
	retryAfter string // the header's value
}

// retryDelay parses a Retry-After header, which has seconds or a date (RFC 9110, section 10.2.3). It also accepts
// fractions of a second, and returns otherwise for any other value.
func retryDelay(header string, now time.Time, otherwise time.Duration) time.Duration {
	const most = 1e9 // seconds; more would overflow
	if seconds, err := strconv.ParseFloat(header, 64); err == nil && seconds >= 0 {
		return time.Duration(min(seconds, most) * float64(time.Second))
	}
	if at, err := http.ParseTime(header); err == nil {
		return max(0, at.Sub(now))
	}
	return otherwise
}

// send makes one request.
func send(ctx context.Context, u *url.URL, kind string, body []byte) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, u.String(), bytes.NewReader(body))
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
	if response.StatusCode < 300 {
		return nil
	}
	reply, _ := io.ReadAll(io.LimitReader(response.Body, 200)) // only for the message
	err = errors.New(strings.TrimSpace(fmt.Sprintf("%s answers %s %s", u.Host, response.Status, bytes.TrimSpace(reply))))
	if response.StatusCode == http.StatusTooManyRequests {
		return &rateLimitError{err, response.Header.Get("Retry-After")}
	}
	return err
}
