package publish

import (
	"context"
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/google/go-containerregistry/pkg/authn"
	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/google/go-containerregistry/pkg/v1/types"

	"github.com/drey-sampler/drey/internal/engine/xla/plugin"
	"github.com/drey-sampler/drey/internal/provision/image"
)

// pluginDir is the directory of an image that has XLA's plugin and its libraries.
const pluginDir = "xla"

// gkeDriverDir is where GKE mounts NVIDIA's driver, without running ldconfig.
const gkeDriverDir = "/usr/local/nvidia/lib64"

// xlaBase returns what lies below drey in an image for XLA: a base image, which has the libc, and a platform's plugin.
func xlaBase(ctx context.Context, baseImage, platform, architecture string, progress func(string)) (image.Base, error) {
	release, err := plugin.ReleaseFor(platform, "linux", architecture)
	if err != nil {
		return image.Base{}, fmt.Errorf("XLA has no plugin for %s on nodes with %s", platform, architecture)
	}
	progress("reading the base image " + baseImage)
	base, err := readBase(ctx, baseImage, architecture)
	if err != nil {
		return base, fmt.Errorf("the base image %s can't be read: --base-image names another one with glibc and libstdc++ (%w)", baseImage, err)
	}
	dir, library, err := fetchPlugin(ctx, release, progress)
	if err != nil {
		return base, err
	}
	progress("compressing XLA's plugin for " + platform)
	layer, err := image.DirLayer(ctx, dir, pluginDir)
	if err != nil {
		return base, err
	}
	base.Layers = append(base.Layers, layer)
	base.Env = setVariable(base.Env, plugin.Variable, func(string) string { return path.Join("/", pluginDir, library) })
	if platform == "cuda" {
		base.Env = setVariable(base.Env, "LD_LIBRARY_PATH", func(old string) string { return strings.TrimSuffix(gkeDriverDir+":"+old, ":") })
	}
	return base, nil
}

// setVariable changes one of a list of NAME=value, or adds it.
func setVariable(env []string, name string, change func(old string) string) []string {
	for i, entry := range env {
		if old, ok := strings.CutPrefix(entry, name+"="); ok {
			return slices.Replace(env, i, i+1, name+"="+change(old))
		}
	}
	return append(env, name+"="+change(""))
}

// readBase reads an image's description from its registry, with the user's Docker credentials. Its layers are fetched
// only if they are read.
func readBase(ctx context.Context, reference, architecture string) (base image.Base, err error) {
	parsed, err := name.ParseReference(reference)
	if err != nil {
		return base, err
	}
	platform := v1.Platform{OS: "linux", Architecture: architecture}
	m, err := remote.Image(parsed, remote.WithContext(ctx), remote.WithPlatform(platform), remote.WithAuthFromKeychain(authn.DefaultKeychain))
	if err != nil {
		return base, err
	}
	config, err := m.ConfigFile()
	if err != nil {
		return base, err
	}
	if config.OS != platform.OS || config.Architecture != architecture { // an image without an index is not checked above
		return base, fmt.Errorf("it is for %s/%s, and the nodes are %s", config.OS, config.Architecture, platform)
	}
	manifest, err := m.Manifest()
	if err != nil {
		return base, err
	}
	if len(manifest.Layers) != len(config.RootFS.DiffIDs) {
		return base, fmt.Errorf("it has %d layers, and its configuration lists %d", len(manifest.Layers), len(config.RootFS.DiffIDs))
	}
	for i, about := range manifest.Layers {
		layer, err := m.LayerByDigest(about.Digest)
		if err != nil {
			return base, err
		}
		blob := image.Blob{Type: string(about.MediaType), Digest: about.Digest.String(), Size: about.Size, Open: layer.Compressed}
		if about.MediaType == types.DockerLayer { // the same format, under a name that an OCI manifest may not have
			blob.Type = image.LayerType
		}
		base.Layers = append(base.Layers, image.Layer{Blob: blob, DiffID: config.RootFS.DiffIDs[i].String()})
	}
	base.Env = slices.Clone(config.Config.Env)
	return base, nil
}

// fetchPlugin returns the directory of a release's files, and the plugin's path within it. It takes what drey xla install
// has installed, if that is the same. Otherwise it installs the release elsewhere in the cache, so that this machine's
// engines stay as they are.
func fetchPlugin(ctx context.Context, r plugin.Release, progress func(string)) (dir, library string, err error) {
	in, err := plugin.NewInstaller("", func(wheel string) { progress("fetching " + wheel + "\n" + r.Terms) })
	if err != nil {
		return "", "", err
	}
	if !in.Installed(r) {
		in.Dir = filepath.Join(in.Dir, "images", r.Machine)
	}
	installed, err := in.Install(ctx, r)
	if err != nil {
		return "", "", err
	}
	dir = filepath.Join(in.Dir, r.Platform)
	library, err = filepath.Rel(dir, installed)
	return dir, filepath.ToSlash(library), err
}
