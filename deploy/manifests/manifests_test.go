package manifests

import (
	"flag"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/deploy/helm"
)

var update = flag.Bool("update", false, "write the manifests anew")

// release is a cluster in the chart's words.
func release(c *Cluster) *helm.Release {
	repository, tag, _ := strings.Cut(c.Image, ":")
	workers := map[string]any{"cpu": map[string]any{"max": c.Workers}}
	if c.GPU {
		workers = map[string]any{"cpu": map[string]any{"max": 0}, "cuda": map[string]any{"max": c.Workers, "image": map[string]any{"tag": tag}}}
	}
	var secrets, egress []any
	if c.StoragePort != 0 {
		egress = []any{map[string]any{"ports": []any{map[string]any{"port": c.StoragePort}}}}
	}
	if c.PullSecret != "" {
		secrets = []any{c.PullSecret}
	}
	return &helm.Release{Name: c.Name, Namespace: c.Namespace, Values: map[string]any{
		"image":        map[string]any{"repository": repository, "tag": tag, "pullSecrets": secrets},
		"coordinators": map[string]any{"count": c.Coordinators}, "workers": workers, "extraEgress": egress,
	}}
}

// rendered returns what the chart makes of a cluster: the objects of its workers, or the others.
func rendered(t *testing.T, c *Cluster, workers bool) string {
	t.Helper()
	files, err := release(c).Render()
	if err != nil {
		t.Fatal(err)
	}
	var out []string
	for _, f := range files {
		if (f.Name == "worker.yaml") == workers {
			out = append(out, f.Text)
		}
	}
	return strings.Join(out, "---\n")
}

// TestFiles: the files are what the chart makes.
func TestFiles(t *testing.T) {
	words := Cluster{Name: nameWord, Namespace: namespaceWord, Image: imageWord, PullSecret: secretWord, Coordinators: 1, Workers: 9999}
	words.StoragePort, _ = strconv.Atoi(portWord)
	several, gpu := words, words
	several.Coordinators, gpu.GPU = 3, true
	for file, want := range map[string]string{
		"one.yaml": rendered(t, &words, false), "three.yaml": rendered(t, &several, false), "cpu.yaml": rendered(t, &words, true), "cuda.yaml": rendered(t, &gpu, true),
	} {
		if *update {
			if err := os.WriteFile(file, []byte(want), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		if text, err := os.ReadFile(file); err != nil || string(text) != want {
			t.Errorf("%s is not what the chart makes: go test ./deploy/manifests -update writes it (%v)", file, err)
		}
	}
}

// TestOf: a cluster is the one that the chart makes of the same values.
func TestOf(t *testing.T) {
	for _, c := range []Cluster{
		{Name: "drey", Namespace: "default", Image: "drey:1", Coordinators: 1, Workers: 10},
		{Name: "name", Namespace: "image", Image: "registry.example.org/team/drey:2.0", PullSecret: "pull", StoragePort: 443, Coordinators: 3, Workers: 1, GPU: true},
	} {
		before, objects := Of(&c)
		var first, others []string
		for object := range strings.SplitSeq(rendered(t, &c, false)+"---\n"+rendered(t, &c, true), "---\n") {
			if strings.Contains(object, "pre-install") {
				first = append(first, object)
			} else {
				others = append(others, object)
			}
		}
		if len(first) != 4 {
			t.Errorf("%s: %d objects before the others, want the four of the certificates", c.Name, len(first))
		}
		same(t, c.Name, before, strings.Join(first, "---\n")+"---\n")
		same(t, c.Name, objects, strings.Join(others, "---\n")+"---\n")
	}
}

// same compares texts line by line.
func same(t *testing.T, of, got, want string) {
	t.Helper()
	lines := strings.Split(want, "\n")
	for i, line := range strings.Split(got, "\n") {
		if i >= len(lines) || line != lines[i] {
			t.Errorf("%s: line %d is %q, the chart makes %q", of, i+1, line, lines[min(i, len(lines)-1)])
			return
		}
	}
	if len(got) != len(want) {
		t.Errorf("%s: %d bytes, the chart makes %d", of, len(got), len(want))
	}
}
