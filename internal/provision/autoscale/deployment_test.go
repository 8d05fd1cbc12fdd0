package autoscale

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/drey-sampler/drey/internal/provision/config"
)

// TestMemoryWithoutPods: a Deployment tells the memory that its workers will report.
func TestMemoryWithoutPods(t *testing.T) {
	for _, c := range []struct {
		arg, resources string
		total          int64
	}{
		{"", `"limits": {"memory": "1Gi"}, "requests": {"memory": "256Mi"}`, 1 << 30},
		{"", `"limits": {"memory": "500M"}`, 500e6},
		{"", `"limits": {"memory": "2e9"}`, 2e9},
		{"", `"limits": {"memory": "1288490188800m"}`, 1288490188},
		{"", `"requests": {"memory": "512Mi"}`, 512 << 20},
		{"--max-memory=300MiB", `"limits": {"memory": "1Gi"}`, 300 << 20},
		{"", ``, 0},
	} {
		var d deployment
		text := fmt.Sprintf(`{"metadata": {"annotations": {"drey/max": "3"}}, "spec": {"template": {"spec": {"containers": [
			{"args": ["worker", %q], "resources": {%s}}]}}}}`, c.arg, c.resources)
		if err := json.Unmarshal([]byte(text), &d); err != nil {
			t.Fatal(err)
		}
		g, _, _ := d.group()
		if got, want := summarise([]group{g})[0].Memory, config.MemoryForRuns(c.total); got != want {
			t.Errorf("%s %s: %d bytes, want %d", c.arg, c.resources, got, want)
		}
	}
}
