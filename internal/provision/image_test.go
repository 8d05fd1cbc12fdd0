//go:build unix

package provision

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// fakePublisher records its requests, and names the image as the real one does.
type fakePublisher struct{ requests []ImageRequest }

func (p *fakePublisher) Source() (string, error) { return "SOURCE", nil }

func (p *fakePublisher) Publish(_ context.Context, r ImageRequest, _ func(string)) (string, error) {
	p.requests = append(p.requests, r)
	if r.File != "" {
		return "drey:new", os.WriteFile(r.File, []byte("archive\n"), 0o600)
	}
	return r.Registry + "/drey:new", nil
}

func parseNodes(t *testing.T, each ...string) (all nodes) {
	t.Helper()
	if err := json.Unmarshal([]byte("["+strings.Join(each, ",")+"]"), &all); err != nil {
		t.Fatal(err)
	}
	return all
}

const kindNode = `{"spec": {"providerID": "kind://docker/dev/dev-control-plane"}, "status": {"nodeInfo": {"architecture": "arm64"}}}`

// TestLoad: each kind of local cluster gets the archive through its own command, and others need a registry.
func TestLoad(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("PATH", dir)
	calls := filepath.Join(dir, "calls")
	for _, tool := range []string{"kind", "minikube", "k3d", "k3s"} {
		script(t, dir, tool, `for last; do :; done; read -r text < "$last"; all="$*"; echo `+tool+` "${all% *}" $text > `+calls)
	}
	script(t, dir, "sudo", `shift; exec "$@"`)
	host, _ := os.Hostname()
	k3s := func(name string) string {
		return fmt.Sprintf(`{"metadata": {"name": %q}, "status": {"nodeInfo": {"kubeletVersion": "v1.34.1+k3s1"}}}`, name)
	}
	for _, c := range []struct{ context, nodes, want string }{
		{"renamed", kindNode, "kind load image-archive --name=dev archive"},
		{"m", `{"metadata": {"labels": {"minikube.k8s.io/name": "lab"}}}`, "minikube image load --profile=lab archive"},
		{"k3d-dev", k3s("k3d-dev-server-0"), "k3d image import --cluster=dev archive"},
		{"default", k3s(strings.ToLower(host)), "k3s ctr --namespace=k8s.io images import archive"},
		{"default", k3s("another-machine"), "add --registry"},
		{"default", k3s(host) + "," + k3s("another-machine"), "add --registry"},
		{"kind-of-production", `{"spec": {"providerID": "gce://project/zone/node"}}`, "add --registry"},
		{"forbidden", "", "add --registry"},
	} {
		k := &Kubernetes{Context: c.context}
		err := k.ensureImage(t.Context(), &fakePublisher{}, parseNodes(t, c.nodes), Options{}, func(string) {})
		got, _ := os.ReadFile(calls)
		_ = os.Remove(calls)
		if !strings.Contains(fmt.Sprint(string(got), err), c.want) || (err == nil) != (k.Image == "drey:new") {
			t.Errorf("%s: ran %q for %q with %v, want %s", c.nodes, got, k.Image, err, c.want)
		}
	}
}

// TestEnsureImage: when an image is built, when it is kept, and that GPU workers never get one without a libc.
func TestEnsureImage(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("PATH", dir)
	script(t, dir, "kind", "")
	const docker = `docker build -f "SOURCE/deploy/Dockerfile" --target accelerator`
	for _, c := range []struct {
		image      string
		built, gpu bool
		want       Options
		result     string
	}{
		{"", false, false, Options{Registry: "r.example"}, "r.example/drey:new"},
		{"r.example/drey:old", true, false, Options{}, "r.example/drey:old"},
		{"r.example/drey:old", true, false, Options{Registry: "r.example"}, "r.example/drey:new"},
		{"drey:old", true, false, Options{}, "drey:new"},
		{"drey:old", true, false, Options{Image: "drey:old"}, "drey:old"},
		{"drey:mine", false, false, Options{}, "drey:mine"},
		{"", false, true, Options{}, docker},
		{"", false, true, Options{Registry: "r.example"}, docker + " -t r.example/drey:1-cuda"},
		{"r.example/drey:old", true, true, Options{}, docker},
		{"drey:1", false, true, Options{}, docker},
		{"r.example/drey:old", true, true, Options{Image: "r.example/drey:2-cuda"}, "r.example/drey:2-cuda"},
	} {
		k := &Kubernetes{Built: c.built, Options: Options{Image: c.image, GPU: c.gpu}}
		got := ""
		if err := k.ensureImage(t.Context(), &fakePublisher{}, parseNodes(t, kindNode), c.want, func(string) {}); err != nil {
			got = err.Error()
		}
		if got = cmp.Or(got, k.Image); !strings.Contains(got, c.result) {
			t.Errorf("%+v: %s", c, got)
		}
	}
}

func TestArchitectures(t *testing.T) {
	const amd, arm = `{"status": {"nodeInfo": {"architecture": "amd64"}}}`, kindNode
	const tainted = `{"spec": {"taints": [{"effect": "NoSchedule"}]}, "status": {"nodeInfo": {"architecture": "arm64"}}}`
	for list, want := range map[string]string{
		"": "amd64", arm + "," + amd + "," + arm: "amd64 arm64", amd + "," + tainted: "amd64", tainted: "arm64",
	} {
		if got := strings.Join(parseNodes(t, list).architectures(), " "); got != want {
			t.Errorf("%s: %s, want %s", list, got, want)
		}
	}
}
