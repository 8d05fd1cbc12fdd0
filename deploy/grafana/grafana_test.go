package grafana

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// suffixes are those that Prometheus gives a histogram's metrics.
var suffixes = regexp.MustCompile(`_(bucket|sum|count)$`)

// TestMetrics: the board and the rules ask for metrics that there are, and the rules are those of the Helm chart.
func TestMetrics(t *testing.T) {
	sources, err := filepath.Glob("../../internal/cluster/metrics/*.go")
	if err != nil || len(sources) == 0 {
		t.Fatalf("no metrics: %v", err)
	}
	known := map[string]bool{}
	for _, path := range sources {
		for _, name := range regexp.MustCompile(`"(drey_[a-z_]+)"`).FindAllStringSubmatch(read(t, path), -1) {
			known[name[1]] = true
		}
	}
	board, rules := read(t, "drey.json"), read(t, "alerts.yaml")
	if !json.Valid([]byte(board)) {
		t.Error("drey.json is no JSON")
	}
	for _, text := range []string{board, rules} {
		asked := regexp.MustCompile(`drey_[a-z_]+`).FindAllString(text, -1)
		if len(asked) < 5 {
			t.Errorf("only %v are asked for", asked)
		}
		for _, name := range asked {
			if !known[suffixes.ReplaceAllString(name, "")] {
				t.Errorf("there is no metric %s", name)
			}
		}
	}
	chart := strings.NewReplacer(`{namespace="{{ .Release.Namespace }}"}`, "", `namespace="{{ .Release.Namespace }}", `, "").Replace(read(t, "../helm/templates/monitoring.yaml"))
	lines := regexp.MustCompile(`(?m)^ *(- alert|expr|for|labels: \{severity): .*$`)
	if here, there := trimmed(lines.FindAllString(rules, -1)), trimmed(lines.FindAllString(chart, -1)); here != there {
		t.Errorf("the rules are\n%s\nand those of the Helm chart\n%s", here, there)
	}
}

func trimmed(lines []string) string {
	for i := range lines {
		lines[i] = strings.TrimSpace(lines[i])
	}
	return strings.Join(lines, "\n")
}

func read(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
