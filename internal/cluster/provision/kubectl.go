package provision

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"strings"
	"time"
)

// Kubernetes says where a cluster is that runs on Kubernetes. All that it has there begins with the cluster's name.
type Kubernetes struct {
	Context      string `json:"context"` // of the user's kubeconfig
	Namespace    string `json:"namespace"`
	Coordinators int    `json:"coordinators"`
	Joined       bool   `json:"joined,omitempty"` // it was there already: others have made it, and keep it

	Options
}

// Options are what a user wants of a cluster on Kubernetes.
type Options struct {
	Image   string `json:"image,omitempty"`   // of coordinators and workers, NAME:TAG
	Workers int    `json:"workers,omitempty"` // at most
	GPU     bool   `json:"gpu,omitempty"`     // they have one each
}

// errNoKubectl says what is missing.
var errNoKubectl = errors.New("there is no kubectl on this computer: install it, and see that kubectl get pods works (https://kubernetes.io/docs/tasks/tools)")

// here returns where the user's kubeconfig leads, unless a context or namespace is given.
func here(ctx context.Context, context, namespace string) (*Kubernetes, error) {
	if context == "" {
		out, err := kubectl(ctx, nil, "config", "current-context")
		if err != nil {
			return nil, err
		}
		context = strings.TrimSpace(string(out))
	}
	if namespace == "" {
		out, err := kubectl(ctx, nil, "config", "view", "--minify", "--context="+context, "--output=jsonpath={..namespace}")
		if err != nil {
			return nil, err
		}
		if namespace = strings.TrimSpace(string(out)); namespace == "" {
			namespace = "default"
		}
	}
	return &Kubernetes{Context: context, Namespace: namespace}, nil
}

// do calls kubectl for the cluster's namespace.
func (k *Kubernetes) do(ctx context.Context, input []byte, args ...string) ([]byte, error) {
	return kubectl(ctx, input, append([]string{"--context=" + k.Context, "--namespace=" + k.Namespace}, args...)...)
}

// get reads objects as JSON. Where there is none of a name nothing is read.
func (k *Kubernetes) get(ctx context.Context, into any, args ...string) error {
	out, err := k.do(ctx, nil, append([]string{"get", "--ignore-not-found", "--output=json"}, args...)...)
	if err != nil || len(bytes.TrimSpace(out)) == 0 {
		return err
	}
	if err := json.Unmarshal(out, into); err != nil {
		return fmt.Errorf("kubectl get %s: %w", strings.Join(args, " "), err)
	}
	return nil
}

// kubectl returns what a call prints. Its error is kubectl's own, which says what is wrong with the kubeconfig, the cluster or the user's rights.
func kubectl(ctx context.Context, input []byte, args ...string) ([]byte, error) {
	path, err := exec.LookPath("kubectl")
	if err != nil {
		return nil, errNoKubectl
	}
	cmd := exec.CommandContext(ctx, path, args...)
	cmd.SysProcAttr = apart() // an interrupt at the terminal is for this process, which ends what it has begun
	var said bytes.Buffer
	cmd.Stdin, cmd.Stderr = bytes.NewReader(input), &said
	out, err := cmd.Output()
	if err == nil {
		return out, nil
	}
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	return nil, fmt.Errorf("kubectl: %s", lastLine(said.String(), err))
}

// lastLine returns the last line that a program has written of an error.
func lastLine(said string, err error) string {
	lines := strings.Split(strings.TrimSpace(said), "\n")
	if last := strings.TrimSpace(lines[len(lines)-1]); last != "" {
		return strings.TrimPrefix(last, "error: ")
	}
	return err.Error()
}

// MostLabel is how long the name of a cluster on Kubernetes may be, which its pods' names begin with.
const MostLabel = 30

// IsLabel reports whether a word can be the name of a cluster on Kubernetes.
func IsLabel(word string) bool {
	for i, r := range word {
		if letter := 'a' <= r && r <= 'z'; !letter && (i == 0 || (r < '0' || r > '9') && r != '-') {
			return false
		}
	}
	return word != "" && len(word) <= MostLabel && word[len(word)-1] != '-'
}

// countTime is how long a cluster may take to say what it has.
const countTime = 5 * time.Second

// Count returns how many coordinators and workers of a cluster on Kubernetes are ready.
func (c *Cluster) Count() (coordinators, workers int, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), countTime)
	defer cancel()
	var all struct {
		Items []set `json:"items"`
	}
	err = c.Kubernetes.get(ctx, &all, "statefulsets,deployments", "--selector=app.kubernetes.io/name="+c.Name())
	for _, s := range all.Items {
		if s.Metadata.Name == c.Name()+"-coordinator" {
			coordinators = s.Status.Ready
		} else {
			workers += s.Status.Ready
		}
	}
	return coordinators, workers, err
}
