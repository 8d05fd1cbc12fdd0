package k8s

import (
	"flag"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/drey-sampler/drey/deploy/helm"
)

var update = flag.Bool("update", false, "write the manifests anew")

// release is what the manifests are in the chart's words: three coordinators, Secrets that somebody has made, and as many workers as somebody wants.
var release = helm.Release{Name: "drey", Namespace: "default", Values: map[string]any{
	"image": map[string]any{"repository": "registry.invalid/drey"},
	"coordinators": map[string]any{
		"count": 3, "storage": map[string]any{"size": "200Gi"},
		"resources": map[string]any{"requests": map[string]any{"cpu": "1", "memory": "2Gi"}, "limits": map[string]any{"memory": "2Gi"}},
	},
	"workers": map[string]any{"cpu": map[string]any{
		"resources": map[string]any{"requests": map[string]any{"cpu": "2", "memory": "4Gi"}, "limits": map[string]any{"cpu": "2", "memory": "4Gi"}},
	}},
	"certificates": map[string]any{"from": "secrets"},
	"scaling":      false,
}}

// TestManifests: the manifests are those that the chart makes, and the kustomization has all of them.
func TestManifests(t *testing.T) {
	files, err := release.Render()
	if err != nil {
		t.Fatal(err)
	}
	want := []string{"kustomization.yaml"}
	for _, f := range files {
		want = append(want, f.Name)
		if *update {
			if err := os.WriteFile(f.Name, []byte(f.Text), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		if text, err := os.ReadFile(f.Name); err != nil || string(text) != f.Text {
			t.Errorf("%s is not what the chart makes: go test ./deploy/k8s -update writes it (%v)", f.Name, err)
		}
	}
	slices.Sort(want)
	if there, err := filepath.Glob("*.yaml"); err != nil || !slices.Equal(there, want) {
		t.Errorf("files %v, want %v (%v)", there, want, err)
	}
	text, err := os.ReadFile("kustomization.yaml")
	if err != nil {
		t.Fatal(err)
	}
	var k struct {
		Resources []string `json:"resources"`
	}
	if err := yaml.Unmarshal(text, &k); err != nil {
		t.Fatal(err)
	}
	if got := slices.Sorted(slices.Values(append(k.Resources, "kustomization.yaml"))); !slices.Equal(got, want) {
		t.Errorf("kustomization.yaml has %v, the folder %v", got, want)
	}
}
