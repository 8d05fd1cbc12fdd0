package kube

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// accountDir is where a pod's service account is mounted.
const accountDir = "/var/run/secrets/kubernetes.io/serviceaccount"

// requestTimeout bounds each request. The responses are small.
const requestTimeout = 10 * time.Second

// Client queries the API server for objects in the pod's own namespace.
type Client struct {
	base    string // URL of the namespace, with a placeholder for the API group
	account string // directory of the token, which is rotated periodically
	http    *http.Client
}

// Own returns a client for the cluster that this process's pod runs in.
func Own() (*Client, error) {
	host, port := os.Getenv("KUBERNETES_SERVICE_HOST"), os.Getenv("KUBERNETES_SERVICE_PORT")
	if host == "" || port == "" {
		return nil, errors.New("not running in a Kubernetes pod: KUBERNETES_SERVICE_HOST is not set")
	}
	return New("https://"+net.JoinHostPort(host, port), accountDir)
}

// New returns a client for the API server at url. account is a directory with the files token, ca.crt and namespace.
func New(url, account string) (*Client, error) {
	authority, err := os.ReadFile(filepath.Join(account, "ca.crt"))
	if err != nil {
		return nil, fmt.Errorf("the pod has no service account: %w", err)
	}
	namespace, err := os.ReadFile(filepath.Join(account, "namespace"))
	if err != nil {
		return nil, err
	}
	pool := x509.NewCertPool()
	pool.AppendCertsFromPEM(authority)
	return &Client{
		base: url + "/%s/namespaces/" + strings.TrimSpace(string(namespace)) + "/", account: account,
		http: &http.Client{Timeout: requestTimeout, Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: pool, MinVersion: tls.VersionTLS12}}},
	}, nil
}

// Core and Apps are the API groups in use.
const (
	Core = "api/v1"
	Apps = "apis/apps/v1"
)

// ErrNone means that the object does not exist.
var ErrNone = errors.New("there is none")

// Get reads an object or a list. path is, for example, secrets/NAME or pods?labelSelector=….
func (c *Client) Get(ctx context.Context, group, path string, into any) error {
	return c.do(ctx, http.MethodGet, group, path, "", nil, into)
}

// Create creates an object.
func (c *Client) Create(ctx context.Context, group, path string, object any) error {
	return c.do(ctx, http.MethodPost, group, path, "application/json", object, nil)
}

// Replace replaces an object.
func (c *Client) Replace(ctx context.Context, group, path string, object any) error {
	return c.do(ctx, http.MethodPut, group, path, "application/json", object, nil)
}

// Merge applies a JSON merge patch to an object.
func (c *Client) Merge(ctx context.Context, group, path string, fields any) error {
	return c.do(ctx, http.MethodPatch, group, path, "application/merge-patch+json", fields, nil)
}

func (c *Client) do(ctx context.Context, method, group, path, kind string, body, into any) error {
	failed := func(err error) error { return fmt.Errorf("%s %s: %w", strings.ToLower(method), path, err) }
	token, err := os.ReadFile(filepath.Join(c.account, "token"))
	if err != nil {
		return failed(err)
	}
	text, err := json.Marshal(body)
	if err != nil {
		return failed(err)
	}
	r, err := http.NewRequestWithContext(ctx, method, fmt.Sprintf(c.base, group)+path, bytes.NewReader(text))
	if err != nil {
		return failed(err)
	}
	r.Header.Set("Authorization", "Bearer "+strings.TrimSpace(string(token)))
	r.Header.Set("Accept", "application/json")
	if kind != "" {
		r.Header.Set("Content-Type", kind)
	}
	answer, err := c.http.Do(r)
	if err != nil {
		return failed(err)
	}
	defer answer.Body.Close()
	if answer.StatusCode == http.StatusNotFound {
		return failed(ErrNone)
	}
	if answer.StatusCode/100 != 2 {
		return failed(statusError(answer))
	}
	if into == nil {
		return nil
	}
	if err := json.NewDecoder(answer.Body).Decode(into); err != nil {
		return failed(err)
	}
	return nil
}

// statusError returns the API server's error for a failed request.
func statusError(answer *http.Response) error {
	var status struct {
		Message string `json:"message"`
	}
	text, err := io.ReadAll(io.LimitReader(answer.Body, 64<<10))
	if err == nil && json.Unmarshal(text, &status) == nil && status.Message != "" {
		return errors.New(status.Message)
	}
	return errors.New(answer.Status)
}
