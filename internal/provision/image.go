package provision

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/drey-sampler/drey/deploy/manifests"
)

// Publisher builds images of the running drey. It is injected, because its registry client must stay out of users'
// programs.
type Publisher interface {
	// Publish builds an image, pushes it to the request's registry or else writes its file, and returns NAME:TAG.
	Publish(ctx context.Context, r ImageRequest, progress func(string)) (string, error)
}

// ImageRequest describes an image to build, and its destination.
type ImageRequest struct {
	Registry      string   // HOST[:PORT][/PATH]; the image is REGISTRY/drey
	File          string   // a tar archive to write instead
	Tag           string   // "" derives one from the contents
	Architectures []string // as in GOARCH
	Plugin        string   // the platform whose XLA plugin it holds; "" for none
	Base          string   // the image that gives the plugin a libc; "" for DefaultBaseImage
}

// DefaultBaseImage has glibc, libstdc++ and zlib, which XLA's plugins and their libraries need.
const DefaultBaseImage = "docker.io/library/debian:13-slim"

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
		r.Architectures = all.withDevice(r.Plugin).architectures()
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

// ensureImage sets the cluster's images: the one that the user names, or new builds. A cluster keeps images from a
// registry until --registry or --image is given again, so that other changes need no login. One that was loaded into
// a local cluster is loaded again, since that cluster may have been recreated.
//
// XLA's workers get an image of their own, since it is far larger. Both are built together, so that they are of one version.
func (k *Kubernetes) ensureImage(ctx context.Context, p Publisher, all nodes, want Options, progress func(string)) (err error) {
	if want.Image != "" {
		k.Built = k.Built && want.Image == k.Image
		k.Image = want.Image
	}
	plugin := manifests.XLAPlatform(k.engine())
	lacksPlugin := plugin != "" && (k.Built || (k.Image == "drey:1" && want.Image == "")) // the default of earlier versions
	if !lacksPlugin || k.XLAImage.Plugin != plugin {
		k.XLAImage = XLAImage{}
	}
	needsXLAImage := (lacksPlugin && k.XLAImage.Name == "") || want.BaseImage != ""
	if needsXLAImage && want.Image != "" {
		return fmt.Errorf("%s has no plugin for %s: replace --image by --registry, and drey builds an image that has", want.Image, k.engine())
	}
	wasLoaded := k.Built && want.Image == "" && !strings.Contains(k.Image, "/")
	if want.Registry == "" && k.Image != "" && !wasLoaded && !needsXLAImage {
		return nil
	}
	if k.Image, err = k.buildImage(ctx, p, all, ImageRequest{Registry: want.Registry}, progress); err != nil {
		return err
	}
	k.Built = true
	if plugin != "" {
		k.XLAImage.Plugin = plugin
		architectures := all.selected(k.Group().NodeSelector).withDevice(plugin).architectures()
		r := ImageRequest{Registry: want.Registry, Plugin: plugin, Base: k.BaseImage, Architectures: architectures}
		k.XLAImage.Name, err = k.buildImage(ctx, p, all, r, progress)
	}
	return err
}
