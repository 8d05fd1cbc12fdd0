package image

import (
	"archive/tar"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// file is an entry of a tar archive. A directory's name ends in a slash.
type file struct {
	name string
	mode int64
	data []byte
}

// epoch is the modification time of all files.
var epoch = time.Unix(0, 0)

func writeTar(to io.Writer, files []file) error {
	w := tar.NewWriter(to)
	for _, f := range files {
		h := &tar.Header{Name: f.name, Mode: f.mode, Size: int64(len(f.data)), ModTime: epoch, Format: tar.FormatUSTAR}
		if err := w.WriteHeader(h); err != nil {
			return err
		}
		if _, err := w.Write(f.data); err != nil {
			return err
		}
	}
	return w.Close()
}

// HasRegistry reports whether an image's name starts with a registry: localhost, or a host with a dot or a port.
func HasRegistry(name string) bool {
	host, _, ok := strings.Cut(name, "/")
	return ok && (host == "localhost" || strings.ContainsAny(host, ".:"))
}

// dockerManifest is an entry of manifest.json in the output of docker save.
type dockerManifest struct {
	Config           string
	RepoTags, Layers []string
}

func (b Blob) path() string { return "blobs/sha256/" + b.hex() }

// layout returns the files of an OCI image layout. Docker's classic image store, which minikube uses, reads only
// manifest.json, which can't describe several architectures.
func (m *Image) layout(name, tag string) []file {
	if !HasRegistry(name) { // Docker and Kubernetes expand names like this
		if !strings.Contains(name, "/") {
			name = "library/" + name
		}
		name = "docker.io/" + name
	}
	all := m.Index.descriptor()
	all.Annotations = map[string]string{"org.opencontainers.image.ref.name": tag, "io.containerd.image.name": name + ":" + tag}
	files := []file{
		{"oci-layout", 0o644, []byte(`{"imageLayoutVersion":"1.0.0"}`)},
		{"index.json", 0o644, marshal(manifest{SchemaVersion: 2, MediaType: m.Index.Type, Manifests: []descriptor{all}})},
		{m.Index.path(), 0o644, m.Index.Data},
	}
	if len(m.Variants) == 1 {
		docker := dockerManifest{m.Variants[0].Config.path(), []string{name + ":" + tag}, []string{m.Variants[0].Layer.path()}}
		files = append(files, file{"manifest.json", 0o644, marshal([]dockerManifest{docker})})
	}
	for _, v := range m.Variants {
		for _, b := range []Blob{v.Manifest, v.Config, v.Layer} {
			files = append(files, file{b.path(), 0o644, b.Data})
		}
	}
	return files
}

// WriteLayout writes the image to a directory, as an OCI image layout.
func (m *Image) WriteLayout(dir, name, tag string) error {
	if err := os.MkdirAll(filepath.Join(dir, "blobs", "sha256"), 0o755); err != nil {
		return err
	}
	for _, f := range m.layout(name, tag) {
		if err := os.WriteFile(filepath.Join(dir, filepath.FromSlash(f.name)), f.data, 0o644); err != nil {
			return err
		}
	}
	return nil
}

// WriteArchive writes the layout as a tar file, for docker load, podman load or ctr images import.
func (m *Image) WriteArchive(path, name, tag string) error {
	out, err := os.Create(path)
	if err != nil {
		return err
	}
	return errors.Join(writeTar(out, m.layout(name, tag)), out.Close())
}
