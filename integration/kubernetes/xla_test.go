package kubernetes

import (
	"bytes"
	"fmt"
	"io"
	"log"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-containerregistry/pkg/name"
	inmemory "github.com/google/go-containerregistry/pkg/registry"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/google/go-containerregistry/pkg/v1/tarball"

	"github.com/drey-sampler/drey/integration/internal/executable"
	"github.com/drey-sampler/drey/internal/dev/require"
	"github.com/drey-sampler/drey/internal/engine/xla/plugin"
)

// hasPlugin reports whether XLA's CPU plugin is installed as drey image wants it, which then fetches nothing.
func hasPlugin() bool {
	release, err := plugin.ReleaseFor("cpu", "linux", runtime.GOARCH)
	if err != nil || runtime.GOOS != "linux" {
		return false
	}
	in, err := plugin.NewInstaller("", nil)
	return err == nil && in.Installed(release)
}

// baseImage returns an image in Docker's format with this machine's libraries that the CPU plugin needs, and no others.
func baseImage(t *testing.T) v1.Image {
	t.Helper()
	library, err := plugin.Find("cpu")
	if err != nil {
		t.Fatal(err)
	}
	paths := regexp.MustCompile(`/\S+`).FindAllString(output(t, exec.Command("ldd", library)), -1)
	paths = append(paths, "/etc/ld.so.cache") // for libraries outside the loader's own folders, such as a newer GCC's
	archive := output(t, exec.Command("tar", append([]string{"--create", "--dereference"}, paths...)...))
	layer, err := tarball.LayerFromOpener(func() (io.ReadCloser, error) { return io.NopCloser(strings.NewReader(archive)), nil })
	if err != nil {
		t.Fatal(err)
	}
	config := &v1.ConfigFile{OS: "linux", Architecture: runtime.GOARCH, Config: v1.Config{Env: []string{"BASE=kept"}}}
	m, err := mutate.ConfigFile(empty.Image, config)
	if err == nil {
		m, err = mutate.AppendLayers(m, layer)
	}
	if err != nil {
		t.Fatal(err)
	}
	return m
}

func reference(t *testing.T, text string) name.Reference {
	t.Helper()
	parsed, err := name.ParseReference(strings.TrimSpace(text))
	if err != nil {
		t.Fatal(err)
	}
	return parsed
}

// TestXLAImage needs no Kubernetes: drey builds an image on a base from one registry and pushes it to another. With nothing
// but that image's files and variables, its program samples on XLA's CPU plugin.
func TestXLAImage(t *testing.T) {
	if !hasPlugin() {
		require.Skip(t, "xla", "needs Linux, and drey xla install cpu")
	}
	if out, err := exec.Command("unshare", "--user", "--map-root-user", "--mount", "true").CombinedOutput(); err != nil {
		require.Skip(t, "namespaces", fmt.Sprintf("unshare: %v: %s", err, out))
	}
	t.Setenv("CGO_ENABLED", "0") // or drey would compile another for the image
	t.Setenv("DOCKER_CONFIG", t.TempDir())
	drey, err := executable.Drey()
	if err != nil {
		t.Fatal(err)
	}
	newRegistry := func() string {
		server := httptest.NewServer(inmemory.New(inmemory.Logger(log.New(io.Discard, "", 0))))
		t.Cleanup(server.Close)
		return strings.TrimPrefix(server.URL, "http://")
	}
	base, own := newRegistry()+"/base:1", newRegistry()
	build := func(architecture string) *exec.Cmd {
		cmd := exec.Command(drey, "image", "--engine", "xla:cpu", "--base-image", base, "--registry", own, "--arch", architecture)
		cmd.Env = append(os.Environ(), "PATH=") // without Go it spends no time on licence notices
		return cmd
	}
	refuses := func(architecture, want string) {
		if said, err := build(architecture).CombinedOutput(); err == nil || !bytes.Contains(said, []byte(want)) {
			t.Errorf("want an error with %q: %v: %s", want, err, said)
		}
	}
	refuses(runtime.GOARCH, "--base-image names another")
	if err := remote.Write(reference(t, base), baseImage(t)); err != nil {
		t.Fatal(err)
	}
	refuses(map[string]string{"amd64": "arm64", "arm64": "amd64"}[runtime.GOARCH], "it is for linux/"+runtime.GOARCH)

	pushed := reference(t, output(t, build(runtime.GOARCH)))
	m, err := remote.Image(pushed, remote.WithPlatform(v1.Platform{OS: "linux", Architecture: runtime.GOARCH}))
	if err != nil {
		t.Fatal(err)
	}
	file, err := m.ConfigFile()
	if err != nil || !slices.Contains(file.Config.Env, "BASE=kept") {
		t.Fatalf("configuration %+v (%v)", file, err)
	}
	root := t.TempDir()
	extract := exec.Command("tar", "--extract", "--no-same-owner", "--directory", root)
	extract.Stdin = mutate.Extract(m)
	output(t, extract)

	// A container gets a home from its runtime, which a pod can't write to.
	const container = `mkdir "$0/proc" "$0/tmp" && mount --rbind /proc "$0/proc" && exec env -i HOME=/proc "$@"`
	chroot, err := exec.LookPath("unshare")
	if err != nil {
		t.Fatal(err)
	}
	args := slices.Concat(
		[]string{"--user", "--map-root-user", "--mount", "sh", "-c", container, root},
		file.Config.Env, []string{chroot, "--root", root}, file.Config.Entrypoint,
		strings.Fields("run eight-schools --engine xla:cpu --kernel nuts --chains 2 --warmup 100 --draws 100 --seed 1 --out /run"),
	)
	output(t, exec.Command("unshare", args...))
	if record, err := os.ReadFile(filepath.Join(root, "run", "run.json")); err != nil || !bytes.Contains(record, []byte("xla:cpu")) {
		t.Errorf("the run's record is %s (%v)", record, err)
	}
}

// switchingWorkers: drey up k8s replaces a cluster's CPU workers by XLA's, which sample, and those by workers with a GPU.
func switchingWorkers(t *testing.T, m *machines, now person, namespace string) {
	if !hasPlugin() {
		require.Skip(t, "xla", "needs drey xla install cpu")
	}
	get := func(kind, path string) string {
		return m.kubectl(t, "get", kind, "--namespace", namespace, "-o", "jsonpath={"+path+"}")
	}
	said, err := m.command(now.drey, "up", "k8s", "--volume-size", "30Gi").CombinedOutput()
	if err == nil || !bytes.Contains(said, []byte("can't be changed to 30Gi")) {
		t.Errorf("enlarging volumes without a storage class: %v: %s", err, said)
	}

	now.run(t, "up", "k8s", "--engine", "xla:cpu", "--workers", "1", "--memory", "2Gi", "--registry", registry, "--base-image", registry+"/base:1")
	if groups := get("deployments", ".items[*].metadata.name"); groups != "drey-worker-xla" {
		t.Errorf("the workers after --engine xla:cpu are %s", groups)
	}
	if limit := get("deployments", "..limits.memory"); limit != "2Gi" {
		t.Errorf("their memory is %s", limit)
	}
	if get("deployments", "..image") == get("statefulsets", "..image") {
		t.Error("the coordinators have the workers' large image")
	}
	dir := filepath.Join(t.TempDir(), "run")
	now.run(t, "run", "eight-schools", "--cluster", "drey", "--engine", "xla:cpu", "--kernel", "nuts", "--draws", "200", "--seed", "1", "--out", dir)
	if workers := now.run(t, "workers", "--json"); !strings.Contains(workers, "xla:cpu") {
		t.Errorf("the workers are %s", workers)
	}

	now.run(t, "up", "k8s", "--gpu", "--image", "drey:"+chartTag) // no node has a GPU, so they never start
	if groups := get("deployments", ".items[*].metadata.name"); groups != "drey-worker-cuda" {
		t.Errorf("the workers after --gpu are %s", groups)
	}
	// Earlier versions left this one, which drey down must find too.
	m.kubectl(t, "create", "deployment", "drey-worker", "--namespace", namespace, "--image", "drey:"+chartTag, "--replicas", "0")
	m.kubectl(t, "label", "deployment", "drey-worker", "--namespace", namespace, "app.kubernetes.io/name=drey", "app.kubernetes.io/component=worker")
}
