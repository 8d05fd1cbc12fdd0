package provision

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// Publisher builds images of the running drey. It is injected, because its registry client must stay out of users'
// programs.
type Publisher interface {
	// Publish builds an image, pushes it to the request's registry or else writes its file, and returns NAME:TAG.
	Publish(ctx context.Context, r ImageRequest, progress func(string)) (string, error)
	// Source returns a directory with drey's source.
	Source() (string, error)
}

// ImageRequest describes an image to build, and its destination.
type ImageRequest struct {
	Registry      string   // HOST[:PORT][/PATH]; the image is REGISTRY/drey
	File          string   // a tar archive to write instead
	Tag           string   // "" derives one from the contents
	Architectures []string // as in GOARCH
}

// BuildImage builds drey's image and returns its NAME:TAG. Without a destination it is loaded into the local cluster
// of a kubeconfig context, and without architectures it is built for that cluster's nodes.
func BuildImage(ctx context.Context, p Publisher, kubeContext string, r ImageRequest, progress func(string)) (string, error) {
	if len(r.Architectures) > 0 && r.Registry+r.File != "" {
		return p.Publish(ctx, r, progress)
	}
	progress("asking Kubernetes")
	k, err := resolveContext(ctx, kubeContext, "")
	var all nodes
	if err == nil {
		all, err = k.nodes(ctx)
	}
	if err != nil {
		return "", fmt.Errorf("%w; with --arch, and --registry or --to, no cluster is needed", err)
	}
	return k.buildImage(ctx, p, all, r, progress)
}

// buildImage is BuildImage for known nodes.
func (k *Kubernetes) buildImage(ctx context.Context, p Publisher, all nodes, r ImageRequest, progress func(string)) (string, error) {
	if len(r.Architectures) == 0 {
		r.Architectures = all.architectures()
	}
	if r.Registry+r.File != "" {
		return p.Publish(ctx, r, progress)
	}
	l := all.loader(k.Context)
	if l == nil {
		return "", errNoRegistry(k.Context)
	}
	tool, err := exec.LookPath(l.tool)
	if err != nil {
		return "", fmt.Errorf("%s is a %s cluster, but %[2]s is not in the PATH: install it, or give --registry", k.Context, l.tool)
	}
	dir, err := os.MkdirTemp("", "drey-image-")
	if err != nil {
		return "", err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	r.File = filepath.Join(dir, "drey.tar")
	name, err := p.Publish(ctx, r, progress)
	if err != nil {
		return "", err
	}
	progress("loading " + name + " into " + l.tool)
	return name, l.load(ctx, tool, r.File)
}

func errNoRegistry(context string) error {
	return fmt.Errorf("the nodes of %s need a registry to pull drey's image from: add --registry HOST/PATH, "+
		"and drey builds the image and pushes it with your Docker credentials", context)
}

// loader is the command that imports an image archive into the nodes of a local cluster.
type loader struct {
	tool string
	args []string // the archive's path follows them
	root bool     // the container runtime's socket is root's
}

func (l *loader) load(ctx context.Context, tool, archive string) error {
	command := append(append([]string{tool}, l.args...), archive)
	sudo := l.root && os.Geteuid() != 0
	if sudo {
		command = append([]string{"sudo", "-n"}, command...) // a password prompt would be overdrawn by the progress line
	}
	_, err := output(exec.CommandContext(ctx, command[0], command[1:]...))
	switch {
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case err != nil && sudo:
		return fmt.Errorf("only root can load an image into %s: run sudo -v and repeat this command, or give --registry (%w)", l.tool, err)
	}
	return err
}

// errGPUImage explains how to build an image for GPU workers, from the source that drey carries.
func errGPUImage(p Publisher, registry string) error {
	dir, err := p.Source()
	if err != nil {
		return err
	}
	registry = cmp.Or(registry, "REGISTRY")
	return errors.New(strings.NewReplacer("IMAGE", strings.TrimSuffix(registry, "/")+"/drey:1-cuda", "DIR", dir).Replace(
		"GPU workers need an image with a libc and XLA's plugin, which only Docker builds:\n" +
			"  docker build -f \"DIR/deploy/Dockerfile\" --target accelerator -t IMAGE \"DIR\"\n" +
			"  docker push IMAGE\n" +
			"  drey up k8s --gpu --image IMAGE"))
}

// ensureImage sets the cluster's image: the one that the user names, or a new build. A cluster keeps an image from a
// registry until --registry or --image is given again, so that other changes need no login. One that was loaded into
// a local cluster is loaded again, since that cluster may have been recreated.
func (k *Kubernetes) ensureImage(ctx context.Context, p Publisher, all nodes, want Options, progress func(string)) (err error) {
	if want.Image != "" {
		k.Image, k.Built = want.Image, k.Built && want.Image == k.Image
	}
	build := want.Registry != "" || k.Image == "" || k.Built && want.Image == "" && !strings.Contains(k.Image, "/")
	switch {
	case k.GPU && (build || k.Built || k.Image == "drey:1" && want.Image == ""): // the default of earlier versions
		return errGPUImage(p, want.Registry)
	case build:
		k.Image, err = k.buildImage(ctx, p, all, ImageRequest{Registry: want.Registry}, progress)
		k.Built = true
	}
	return err
}
