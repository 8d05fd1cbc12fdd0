package provision

import (
	"fmt"
	"strings"
	"testing"
)

func TestParseNodeSelector(t *testing.T) {
	for text, want := range map[string]string{
		"":                             "map[]",
		"none":                         "map[]",
		"a.org/gpu=nvidia-l4, spot=":   "map[a.org/gpu:nvidia-l4 spot:]",
		"nvidia-l4":                    "not a label",
		"a=b,":                         "not a label",
		"a!=b":                         "not a label",
		"a=b\nc: d":                    "not a label",
		"a=" + strings.Repeat("b", 64): "not a label",
		"a=b,a=c":                      "twice",
	} {
		if got := fmt.Sprint(ParseNodeSelector(text)); !strings.Contains(got, want) || strings.HasSuffix(got, "<nil>") != strings.HasPrefix(want, "map") {
			t.Errorf("%q: %s, want %s", text, got, want)
		}
	}
}

// TestSelectorIsKept follows a cluster through several calls of drey up k8s.
func TestSelectorIsKept(t *testing.T) {
	var k Kubernetes
	for _, c := range []struct {
		given             Options
		selector, storage string // "" for none
	}{
		{Options{GPU: true, NodeSelector: "gpu=l4"}, `"gpu": "l4"`, "10Gi"},
		{Options{EphemeralMiB: 40 << 10}, `"gpu": "l4"`, "40Gi"},
		{Options{NodeSelector: NoSelector}, "", "40Gi"},
		{Options{GPU: true, NodeSelector: "gpu=h100"}, `"gpu": "h100"`, "40Gi"},
		{Options{Workers: 3}, "", ""},
	} {
		k.update(c.given)
		_, objects := k.manifests("drey")
		for key, want := range map[string]string{"nodeSelector:": c.selector, "ephemeral-storage:": c.storage} {
			if _, rest, _ := strings.Cut(objects, key); (rest == "") != (want == "") || !strings.HasPrefix(strings.TrimSpace(rest), want) {
				t.Errorf("after %+v: %s %.40q, want %q", c.given, key, rest, want)
			}
		}
	}
}

// TestSelectedArchitecture checks that the workers' image is for the nodes that their selector matches.
func TestSelectedArchitecture(t *testing.T) {
	all := make(nodes, 2)
	all[0].Status.Info.Architecture = "amd64"
	all[1].Status.Info.Architecture, all[1].Metadata.Labels = "arm64", map[string]string{"gpu": "gh200"}
	for gpu, want := range map[string]string{"gh200": "[arm64]", "l4": "[amd64 arm64]"} {
		if got := fmt.Sprint(all.selected(map[string]string{"gpu": gpu}).architectures()); got != want {
			t.Errorf("%s: %s, want %s", gpu, got, want)
		}
	}
}
