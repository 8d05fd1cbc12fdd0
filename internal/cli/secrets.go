package cli

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/auth"
	"github.com/drey-sampler/drey/internal/cluster/kube"
)

// certsLeast is how long certificates must hold that are left as they are.
const certsLeast = 365 * 24 * time.Hour

// keepCerts has the cluster of this pod keep certificates, as Secrets that begin with a name.
func (c *command) keepCerts(ctx context.Context, name string, hosts []string) error {
	own, err := kube.Own()
	if err != nil {
		return err
	}
	written, err := auth.Keep(&secrets{ctx, own, name}, hosts, time.Now(), certsLeast)
	if err != nil {
		return err
	}
	if len(written) == 0 {
		return say(c.Out, "all certificates exist\n")
	}
	return say(c.Out, fmt.Sprintf("made certificates: %s\n", strings.Join(written, ", ")))
}

// secrets are those of a namespace whose names begin with one.
type secrets struct {
	ctx  context.Context
	own  *kube.Client
	name string
}

// secret is a Secret of Kubernetes. JSON has its data in base64, as it has all bytes.
type secret struct {
	APIVersion string            `json:"apiVersion"`
	Kind       string            `json:"kind"`
	Metadata   secretName        `json:"metadata"`
	Data       map[string][]byte `json:"data"`
}

type secretName struct {
	Name   string            `json:"name"`
	Labels map[string]string `json:"labels"`
}

func (s *secrets) Read(name string) (map[string][]byte, error) {
	var found secret
	err := s.own.Get(s.ctx, kube.Core, "secrets/"+s.name+"-"+name, &found)
	if errors.Is(err, kube.ErrNone) {
		return nil, nil
	}
	return found.Data, err
}

func (s *secrets) Write(name string, files map[string][]byte) error {
	object := secret{"v1", "Secret", secretName{s.name + "-" + name, map[string]string{"app.kubernetes.io/name": s.name}}, files}
	err := s.own.Replace(s.ctx, kube.Core, "secrets/"+object.Metadata.Name, object)
	if errors.Is(err, kube.ErrNone) {
		err = s.own.Create(s.ctx, kube.Core, "secrets", object)
	}
	return err
}
