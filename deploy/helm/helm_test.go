package helm_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/drey-sampler/drey/deploy/helm"
	"github.com/drey-sampler/drey/internal/dev/require"
)

// command returns Helm, and skips the test where there is none.
func command(t *testing.T) func(args ...string) (string, error) {
	path, err := exec.LookPath("helm")
	if err != nil {
		require.Skip(t, "helm", "no helm")
	}
	home := t.TempDir()
	return func(args ...string) (string, error) {
		cmd := exec.Command(path, args...)
		cmd.Env = append(os.Environ(), "HELM_CONFIG_HOME="+home, "HELM_CACHE_HOME="+home, "HELM_DATA_HOME="+home, "KUBECONFIG="+filepath.Join(home, "none"))
		out, err := cmd.CombinedOutput()
		return string(out), err
	}
}

// documents returns the objects in a text, by kind and name.
func documents(t *testing.T, text string) map[string]any {
	t.Helper()
	out := map[string]any{}
	for doc := range strings.SplitSeq("\n"+text, "\n---\n") {
		var object map[string]any
		if err := yaml.Unmarshal([]byte(doc), &object); err != nil {
			t.Fatalf("%v\n%s", err, doc)
		}
		if object != nil {
			out[fmt.Sprint(object["kind"], " ", object["metadata"].(map[string]any)["name"])] = object
		}
	}
	return out
}

// TestHelm: Helm finds nothing wrong with the chart, and makes the same objects of it as Render.
func TestHelm(t *testing.T) {
	run := command(t)
	for name, v := range values {
		file := filepath.Join(t.TempDir(), "values.json")
		text, err := json.Marshal(v)
		if err == nil {
			err = os.WriteFile(file, text, 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
		if out, err := run("lint", "--strict", "-f", file, "."); err != nil {
			t.Errorf("%s: %v\n%s", name, err, out)
		}
		out, err := run("template", "drey", ".", "-n", "statistics", "-f", file)
		if err != nil {
			t.Fatalf("%s: %v\n%s", name, err, out)
		}
		files, err := (&helm.Release{Name: "drey", Namespace: "statistics", Values: v}).Render()
		if err != nil {
			t.Fatal(err)
		}
		var own []string
		for _, f := range files {
			own = append(own, f.Text)
		}
		want, got := documents(t, out), documents(t, strings.Join(own, "\n---\n"))
		if len(want) < 5 || !slices.Equal(slices.Sorted(maps.Keys(got)), slices.Sorted(maps.Keys(want))) {
			t.Errorf("%s: objects %v, Helm makes %v", name, slices.Sorted(maps.Keys(got)), slices.Sorted(maps.Keys(want)))
		}
		for key := range want {
			if !reflect.DeepEqual(got[key], want[key]) {
				t.Errorf("%s: %s:\n%v\nHelm makes\n%v", name, key, got[key], want[key])
			}
		}
	}
}

// TestRefusedValues: Helm names a value that is none, or misspelled.
func TestRefusedValues(t *testing.T) {
	run := command(t)
	for set, want := range map[string]string{
		"coordinators.count=2": "/coordinators/count", "worker.cpu.max=3": "'worker'", "workers.cpu.max=many": "/workers/cpu/max",
		"certificates.from=nowhere": "/certificates/from", "workers.cpu.idle=5": "/workers/cpu/idle", "workers.GPU.max=1": "GPU",
		"runAsUser=0": "/runAsUser",
	} {
		if out, err := run("template", "drey", ".", "--set", set); err == nil || !strings.Contains(out, want) {
			t.Errorf("--set %s: %v, want an error with %s\n%.500s", set, err, want, out)
		}
	}
}

// TestValues: each value of values.yaml changes something, and the chart is whole without those that may be left out.
func TestValues(t *testing.T) {
	text, err := os.ReadFile("values.yaml")
	if err != nil {
		t.Fatal(err)
	}
	var all map[string]any
	if err := yaml.Unmarshal(text, &all); err != nil {
		t.Fatal(err)
	}
	base := values["all"]
	n := 0
	var each func(path []string, x any)
	each = func(path []string, x any) {
		if m, ok := x.(map[string]any); ok && len(m) > 0 {
			for key, below := range m {
				each(append(path[:len(path):len(path)], key), below)
			}
			return
		}
		n++
		if rendered(t, with(base, path, other(x))) == rendered(t, with(base, path, x)) {
			t.Errorf("%s changes nothing", strings.Join(path, "."))
		}
	}
	each(nil, all)
	if n < 40 {
		t.Errorf("%d values", n)
	}
}

// rendered returns all objects of a release in one text, or why there are none.
func rendered(t *testing.T, v map[string]any) string {
	t.Helper()
	files, err := (&helm.Release{Name: "drey", Namespace: "statistics", Values: v}).Render()
	return fmt.Sprint(files, err)
}

// with returns values with another one at a path.
func with(v map[string]any, path []string, x any) map[string]any {
	out := maps.Clone(v)
	if out == nil {
		out = map[string]any{}
	}
	if len(path) > 1 {
		below, _ := out[path[0]].(map[string]any)
		x = with(below, path[1:], x)
	}
	out[path[0]] = x
	return out
}

// other returns another value of the same kind.
func other(x any) any {
	switch x := x.(type) {
	case bool:
		return !x
	case float64:
		return x + 1
	case []any:
		return append(x, "other")
	case map[string]any:
		return map[string]any{"other": "other"}
	}
	return "other"
}
