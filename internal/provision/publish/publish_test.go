//go:build linux

package publish

import (
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/google/go-containerregistry/pkg/authn"
	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/registry"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/google/go-containerregistry/pkg/v1/tarball"

	"github.com/drey-sampler/drey/internal/provision"
	"github.com/drey-sampler/drey/internal/provision/image"
)

// staticProgram returns the test's executable, which stands in for drey.
func staticProgram(t *testing.T) string {
	path, err := os.Executable()
	if err == nil {
		_, err = image.ReadProgram(path)
	}
	if err != nil {
		t.Skipf("skipped: %v", err)
	}
	return path
}

func write(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o700); err != nil {
		t.Fatal(err)
	}
}

func quiet(string) {}

// TestPush: a registry that requires a login gets the image through a Docker credential helper, and its client finds
// an image for the architecture.
func TestPush(t *testing.T) {
	staticProgram(t)
	store := registry.New(registry.Logger(log.New(io.Discard, "", 0)))
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if user, password, _ := r.BasicAuth(); user != "ann" || password != "secret" {
			w.Header().Set("WWW-Authenticate", `Basic realm="test"`)
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		store.ServeHTTP(w, r)
	}))
	defer server.Close()
	host, dir := strings.TrimPrefix(server.URL, "http://"), t.TempDir()
	t.Setenv("DOCKER_CONFIG", dir)
	t.Setenv("PATH", dir)
	write(t, filepath.Join(dir, "config.json"), `{}`)
	request := provision.ImageRequest{Registry: host + "/team/", Architectures: []string{runtime.GOARCH}}
	if _, err := (Publisher{}).Publish(t.Context(), request, quiet); err == nil || !strings.Contains(err.Error(), "docker login "+host) {
		t.Errorf("without credentials: %v", err)
	}

	write(t, filepath.Join(dir, "config.json"), `{"credHelpers": {"`+host+`": "test"}}`)
	write(t, filepath.Join(dir, "docker-credential-test"), "#!/bin/sh\necho '{\"Username\": \"ann\", \"Secret\": \"secret\"}'\n")
	pushed, err := Publisher{}.Publish(t.Context(), request, quiet)
	if err != nil {
		t.Fatal(err)
	}
	tag, err := name.NewTag(pushed)
	if err != nil {
		t.Fatal(err)
	}
	index, err := remote.Index(tag, remote.WithAuth(&authn.Basic{Username: "ann", Password: "secret"}))
	if err != nil {
		t.Fatal(err)
	}
	if digest, err := index.Digest(); err != nil || pushed != host+"/team/drey:build-"+digest.Hex[:12] {
		t.Errorf("pushed %s with digest %s (%v)", pushed, digest, err)
	}
	all, err := index.IndexManifest()
	if err != nil || len(all.Manifests) != 1 || all.Manifests[0].Platform.String() != "linux/"+runtime.GOARCH {
		t.Fatalf("index %+v (%v)", all, err)
	}
	m, err := index.Image(all.Manifests[0].Digest)
	if err != nil {
		t.Fatal(err)
	}
	if c, err := m.ConfigFile(); err != nil || c.Config.Entrypoint[0] != "/drey" {
		t.Errorf("configuration %+v (%v)", c, err)
	}
}

// TestForeignNames: nothing is pushed to a name that Docker Hub would be assumed for.
func TestForeignNames(t *testing.T) {
	for _, registry := range []string{"team", "docker.io", "docker.io/library", "https://example.org", "example.org/Team", "example.org/a:1"} {
		if _, err := parseRepository(registry); err == nil {
			t.Errorf("%s is accepted", registry)
		}
	}
	for _, registry := range []string{"localhost", "localhost:5000", "docker.io/ann", "example.org/a/b/"} {
		if _, err := parseRepository(registry); err != nil {
			t.Error(err)
		}
	}
}

// TestOtherPlatform: a drey that can't run on the nodes compiles one from its source, or says what to do.
func TestOtherPlatform(t *testing.T) {
	self, bin, source := staticProgram(t), t.TempDir(), t.TempDir()
	t.Setenv("PATH", bin)
	other := map[string]string{"amd64": "arm64", "arm64": "amd64"}[runtime.GOARCH]
	request := provision.ImageRequest{File: filepath.Join(bin, "drey.tar"), Tag: "2", Architectures: []string{other}}
	p := Publisher{Unpack: func() (string, error) { return source, nil }}
	write(t, filepath.Join(bin, "drey.exe"), "MZ")
	for executable, want := range map[string]string{
		self: "is built for " + runtime.GOARCH, filepath.Join(bin, "drey.exe"): "is not a Linux executable",
	} {
		p.executable = executable
		if _, err := p.Publish(t.Context(), request, quiet); err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), "Install Go") {
			t.Errorf("%s without Go: %v", executable, err)
		}
	}

	write(t, filepath.Join(bin, "go"), "#!/bin/sh\necho $3 $4 $7 > called\n/bin/cp '"+self+"' \"$8/drey\"\n: >\"$8/THIRD_PARTY_NOTICES.txt\"\n")
	if got, err := p.Publish(t.Context(), request, quiet); err != nil || got != "drey:2" {
		t.Fatalf("%s, %v", got, err)
	}
	if called, err := os.ReadFile(filepath.Join(source, "called")); string(called) != "./deploy/release build linux/"+other+"\n" {
		t.Errorf("go was called with %q (%v)", called, err)
	}
	m, err := tarball.ImageFromPath(request.File, nil) // reads what docker save writes
	if err != nil {
		t.Fatal(err)
	}
	if c, err := m.ConfigFile(); err != nil || c.Architecture != other {
		t.Errorf("configuration %+v (%v)", c, err)
	}
}

// TestOwnNotices: an executable that carries no notices generates them if it has Go, and warns otherwise.
func TestOwnNotices(t *testing.T) {
	staticProgram(t)
	var said string
	p := Publisher{Unpack: func() (string, error) { return "../../..", nil }}
	notices := func() string {
		program, err := p.program(t.Context(), runtime.GOARCH, func(line string) { said += line })
		if err != nil {
			t.Fatal(err)
		}
		return string(program.Notices)
	}
	t.Run("with Go", func(t *testing.T) {
		if testing.Short() {
			t.Skip("skipped: builds deploy/release")
		}
		if got := notices(); !strings.Contains(got, "\ngithub.com/hashicorp/raft v") || said != "" {
			t.Errorf("%.80q, and it said %q", got, said)
		}
	})
	t.Setenv("PATH", t.TempDir())
	if got := notices(); got != "" || !strings.Contains(said, "lack the licence notices") {
		t.Errorf("without Go: %.80q, and it said %q", got, said)
	}
	image.OwnNotices, said = []byte("carried"), ""
	defer func() { image.OwnNotices = nil }()
	if got := notices(); got != "carried" || said != "" {
		t.Errorf("a release: %.80q, and it said %q", got, said)
	}
}
