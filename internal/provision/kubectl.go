package provision

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"time"
)

// Kubernetes locates a cluster on Kubernetes. The names of all its objects start with the cluster's name.
type Kubernetes struct {
	Context      string `json:"context"` // from the user's kubeconfig
	Namespace    string `json:"namespace"`
	Coordinators int    `json:"coordinators"`
	Joined       bool   `json:"joined,omitempty"` // created and managed by someone else
	Built        bool   `json:"built,omitempty"`  // drey built the image, which therefore has no libc

	XLAImage XLAImage `json:"xla_image,omitzero"` // the workers', if drey built one

	Options
}

// XLAImage is an image with an XLA plugin.
type XLAImage struct {
	Name   string `json:"name"`   // NAME:TAG
	Plugin string `json:"plugin"` // its platform
}

// Options are the user's settings for a cluster on Kubernetes.
type Options struct {
	Image   string `json:"image,omitempty"`   // for coordinators and workers, NAME:TAG
	Workers int    `json:"workers,omitempty"` // maximum
	GPU     bool   `json:"gpu,omitempty"`     // one per worker

	Engine    string `json:"engine,omitempty"`     // of the workers, unless GPU is set
	Cores     int    `json:"cores,omitempty"`      // of each worker
	MemoryMiB int64  `json:"memory_mib,omitempty"` // of each worker
	Volume    string `json:"volume,omitempty"`     // size of each coordinator's, as a Kubernetes quantity
	BaseImage string `json:"base_image,omitempty"` // of an XLAImage

	EphemeralMiB int64  `json:"ephemeral_mib,omitempty"` // storage that each worker requests on its node
	NodeSelector string `json:"node_selector,omitempty"` // of the workers, as ParseNodeSelector takes it

	Registry   string `json:"-"`                     // where to push a new image
	PullSecret string `json:"pull_secret,omitempty"` // name of a Secret with the nodes' credentials for the registry

	StoragePort int `json:"storage_port,omitempty"` // TCP port that the network policies open for object storage
}

// errNoKubectl means that kubectl is not installed.
var errNoKubectl = errors.New("there is no kubectl on this computer: install it, and see that kubectl get pods works (https://kubernetes.io/docs/tasks/tools)")

// resolveContext fills in a missing context or namespace from the user's kubeconfig.
func resolveContext(ctx context.Context, context, namespace string) (*Kubernetes, error) {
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

// do runs kubectl in the cluster's namespace.
func (k *Kubernetes) do(ctx context.Context, input []byte, args ...string) ([]byte, error) {
	return kubectl(ctx, input, append([]string{"--context=" + k.Context, "--namespace=" + k.Namespace}, args...)...)
}

// get reads objects as JSON. If the object does not exist, into is unchanged.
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

// kubectl runs kubectl and returns its output. The error is kubectl's own, which explains problems with the kubeconfig,
// the cluster or the user's permissions.
func kubectl(ctx context.Context, input []byte, args ...string) ([]byte, error) {
	k, err := startKubectl(ctx, input, args...)
	if err != nil {
		return nil, err
	}
	defer context.AfterFunc(ctx, k.kill)()
	out, _ := io.ReadAll(k.stdout)
	err = k.wait()
	switch {
	case err == nil:
		return out, nil
	case ctx.Err() != nil:
		return nil, context.Cause(ctx)
	}
	return nil, fmt.Errorf("kubectl: %w", err)
}

// kubectlProcess is a running kubectl. Neither it nor its credential plugin outlives this process.
type kubectlProcess struct {
	cmd    *exec.Cmd
	stdout io.Reader
	stderr *promptWriter
	tether *tether
}

// startKubectl starts kubectl. Without input it gets the terminal, for a credential plugin that asks for a password.
func startKubectl(ctx context.Context, input []byte, args ...string) (*kubectlProcess, error) {
	path, err := exec.LookPath("kubectl")
	if err != nil {
		return nil, errNoKubectl
	}
	cmd := exec.Command(path, args...)
	k := &kubectlProcess{cmd: cmd, stderr: newPromptWriter(ctx)}
	cmd.SysProcAttr = detached() // Ctrl-C goes to this process, which stops its children
	cmd.Stdin, cmd.Stderr = bytes.NewReader(input), k.stderr
	cmd.WaitDelay = time.Second // a browser that a plugin has opened may keep standard error open
	if input == nil && stdinIsTerminal() {
		cmd.Stdin = os.Stdin
	}
	if k.stdout, err = cmd.StdoutPipe(); err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	if k.tether, err = newTether(cmd.Process); err != nil {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
		return nil, fmt.Errorf("kubectl: %w", err)
	}
	return k, nil
}

// kill stops kubectl and its credential plugin.
func (k *kubectlProcess) kill() {
	k.tether.kill()
	_ = k.cmd.Process.Kill()
}

// wait waits for kubectl to exit. The error is the last line that it printed.
func (k *kubectlProcess) wait() error {
	err := k.cmd.Wait()
	k.tether.release()
	if said := k.stderr.finish(); err != nil && !errors.Is(err, exec.ErrWaitDelay) {
		return errors.New(lastLine(said, err))
	}
	return nil
}

// lastLine returns the last line of a program's error output.
func lastLine(said string, err error) string {
	lines := strings.Split(strings.TrimSpace(said), "\n")
	if last := strings.TrimSpace(lines[len(lines)-1]); last != "" {
		return strings.TrimPrefix(last, "error: ")
	}
	return err.Error()
}

// MostLabel is the maximum length of a cluster's name on Kubernetes, where it prefixes the pod names.
const MostLabel = 30

// IsLabel reports whether word is a valid cluster name on Kubernetes.
func IsLabel(word string) bool {
	for i, r := range word {
		if letter := 'a' <= r && r <= 'z'; !letter && (i == 0 || (r < '0' || r > '9') && r != '-') {
			return false
		}
	}
	return word != "" && len(word) <= MostLabel && word[len(word)-1] != '-'
}

// countTimeout bounds the time for a cluster to report its status.
const countTimeout = 5 * time.Second

// Count returns the numbers of ready coordinators and workers of a cluster on Kubernetes.
func (c *Cluster) Count() (coordinators, workers int, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), countTimeout)
	defer cancel()
	var all struct {
		Items []workload `json:"items"`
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
