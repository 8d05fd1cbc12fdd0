package kube

import (
	"context"
	"errors"
)

// Secrets are the Secrets of the namespace whose names have a common prefix. auth.Keep stores certificates in them.
type Secrets struct {
	ctx    context.Context
	client *Client
	prefix string
}

// Secrets returns the Secrets named PREFIX-*. Their requests use ctx.
func (c *Client) Secrets(ctx context.Context, prefix string) *Secrets {
	return &Secrets{ctx, c, prefix}
}

// secret is a Kubernetes Secret. encoding/json writes its data in base64, as the API expects.
type secret struct {
	APIVersion string            `json:"apiVersion"`
	Kind       string            `json:"kind"`
	Metadata   secretMetadata    `json:"metadata"`
	Data       map[string][]byte `json:"data"`
}

type secretMetadata struct {
	Name   string            `json:"name"`
	Labels map[string]string `json:"labels"`
}

// Read returns the files of a Secret, or nil if it does not exist.
func (s *Secrets) Read(name string) (map[string][]byte, error) {
	var found secret
	err := s.client.Get(s.ctx, Core, "secrets/"+s.prefix+"-"+name, &found)
	if errors.Is(err, ErrNone) {
		return nil, nil
	}
	return found.Data, err
}

// Write creates or replaces a Secret.
func (s *Secrets) Write(name string, files map[string][]byte) error {
	object := secret{"v1", "Secret", secretMetadata{s.prefix + "-" + name, map[string]string{"app.kubernetes.io/name": s.prefix}}, files}
	err := s.client.Replace(s.ctx, Core, "secrets/"+object.Metadata.Name, object)
	if errors.Is(err, ErrNone) {
		err = s.client.Create(s.ctx, Core, "secrets", object)
	}
	return err
}
