package manifests

import (
	"cmp"
	"flag"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/deploy/helm"
)

var update = flag.Bool("update", false, "write the manifests anew")

// release is a cluster in the chart's words.
func release(c *Cluster) *helm.Release {
	repository, tag, _ := strings.Cut(c.Image, ":")
	w := c.Workers
	cores, memory := w.Resources()
	requests := map[string]any{"cpu": strconv.Itoa(cores), "memory": Quantity(memory)}
	limits := map[string]any{"memory": Quantity(memory)}
	name := strings.TrimPrefix(strings.TrimPrefix(w.Component(), "worker"), "-")
	if name == "" || name == "xla" {
		limits = maps.Clone(requests)
	}
	if w.EphemeralMiB > 0 {
		requests["ephemeral-storage"] = Quantity(w.EphemeralMiB)
	}
	group := map[string]any{"max": w.Max, "engine": cmp.Or(w.Engine, "auto"), "resources": map[string]any{"requests": requests, "limits": limits}}
	ownRepository, ownTag, _ := strings.Cut(cmp.Or(w.Image, c.Image), ":")
	group["image"] = map[string]any{"repository": ownRepository, "tag": ownTag}
	selector := map[string]any{}
	for key, value := range w.NodeSelector {
		selector[key] = value
	}
	group["nodeSelector"] = selector
	workers := map[string]any{"cpu": map[string]any{"max": 0}}
	workers[cmp.Or(name, "cpu")] = group
	coordinators := map[string]any{"count": c.Coordinators}
	if c.Volume != "" {
		coordinators["storage"] = map[string]any{"size": c.Volume}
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
		"coordinators": coordinators, "workers": workers, "extraEgress": egress,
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
	words := Cluster{Name: nameWord, Namespace: namespaceWord, Image: imageWord, PullSecret: secretWord, Coordinators: 1, Volume: volumeWord}
	words.Workers = Workers{Max: 9999, Engine: engineWord, Cores: 8888, MemoryMiB: 77770, EphemeralMiB: 66660}
	words.Workers.NodeSelector = map[string]string{selectorWord: selectorWord}
	words.StoragePort, _ = strconv.Atoi(portWord)
	several := words
	several.Coordinators = 3
	files := map[string]string{"one.yaml": rendered(t, &words, false), "three.yaml": rendered(t, &several, false)}
	for file, engine := range map[string]string{"cpu.yaml": engineWord, "xla.yaml": "xla:cpu", "cuda.yaml": "xla:cuda", "tpu.yaml": "xla:tpu"} {
		words.Workers.Engine = engine
		files[file] = rendered(t, &words, true)
	}
	for file, want := range files {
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
		{Name: "drey", Namespace: "default", Image: "drey:1", Coordinators: 1, Workers: Workers{Max: 10}},
		{Name: "drey", Namespace: "default", Image: "drey:8888", Coordinators: 1, Volume: "500Mi", Workers: Workers{Max: 8888, Engine: "wasm", Cores: 4}},
		{Name: "drey", Namespace: "default", Image: "drey:1", Coordinators: 1, Workers: Workers{Max: 2, Engine: "xla:cpu", Image: "a.org/drey:2", Cores: 2, MemoryMiB: 1500}},
		{Name: "drey", Namespace: "default", Image: "drey:1", Coordinators: 1, Workers: Workers{Max: 2, Engine: "xla:tpu", MemoryMiB: 2048}},
		{Name: "name", Namespace: "image", Image: "registry.example.org/team/drey:2.0", PullSecret: "pull", StoragePort: 443, Coordinators: 3, Workers: Workers{Max: 1, Engine: "xla:cuda"}},
		{Name: "drey", Namespace: "default", Image: "drey:1", Coordinators: 1, Workers: Workers{
			Max: 2, Engine: "xla:cuda", EphemeralMiB: 1500, NodeSelector: map[string]string{"spot": "true", "CLUSTER": "8888", "empty": ""},
		}},
		{Name: "drey", Namespace: "default", Image: "drey:1", Coordinators: 1, Workers: Workers{
			Max: 2, Engine: "xla:tpu", NodeSelector: map[string]string{"cloud.google.com/gke-tpu-accelerator": "tpu-v6e-slice"},
		}},
		{Name: "drey", Namespace: "default", Image: "drey:1", Coordinators: 1, Workers: Workers{
			Max: 2, EphemeralMiB: 2048, NodeSelector: map[string]string{"pool": "large"},
		}},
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

// TestStorageCredentials: every kind of worker reads the tutorial's Secret, and starts without it.
func TestStorageCredentials(t *testing.T) {
	for _, engine := range []string{"auto", "xla:cpu", "xla:cuda", "xla:tpu"} {
		c := Cluster{Name: "drey", Image: "drey:1", Workers: Workers{Max: 1, Engine: engine}}
		_, objects := Of(&c)
		if !strings.Contains(strings.Join(strings.Fields(objects), " "), "envFrom: - secretRef: name: drey-storage optional: true") {
			t.Errorf("the workers of %s don't read drey-storage", engine)
		}
		if !slices.Contains(strings.Split(Components, ","), c.Workers.Component()) {
			t.Errorf("Components lacks %s", c.Workers.Component())
		}
	}
}

// TestEphemeralStorage: workers with a device request it by default, and the others don't.
func TestEphemeralStorage(t *testing.T) {
	for engine, want := range map[string]bool{"auto": false, "xla:cpu": false, "xla:cuda": true, "xla:tpu": true} {
		_, objects := Of(&Cluster{Name: "drey", Image: "drey:1", Workers: Workers{Max: 1, Engine: engine}})
		if strings.Contains(objects, "ephemeral-storage") != want || strings.Contains(objects, "ephemeral-storage: 10Gi") != want {
			t.Errorf("the workers of %s request 10Gi: want %t", engine, want)
		}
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
