package autoscale

import (
	"context"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/drey-sampler/drey/internal/provision/kube"
)

func TestNeeds(t *testing.T) {
	cpu := group{name: "cpu", engine: "wasm", slots: 2, max: 3}
	spot := group{name: "spot", engine: "wasm", slots: 4, min: 1, max: 2}
	gpu := group{name: "gpu", engine: "xla:cuda", slots: 1, max: 5}
	for _, c := range []struct {
		groups []group
		work   []Work
		want   string
	}{
		{nil, []Work{{"", 3}}, "[]"},
		{[]group{cpu, spot, gpu}, nil, "[0 1 0]"},
		{[]group{cpu, spot, gpu}, []Work{{"", 0}}, "[0 1 0]"},
		{[]group{cpu, spot, gpu}, []Work{{"", 1}}, "[1 1 0]"},
		{[]group{cpu, spot, gpu}, []Work{{"wasm", 3}}, "[2 1 0]"},
		{[]group{cpu, spot, gpu}, []Work{{"wasm", 3}, {"wasm", 2}}, "[3 1 0]"},
		{[]group{cpu, spot, gpu}, []Work{{"wasm", 6}, {"wasm", 5}}, "[3 2 0]"},
		{[]group{cpu, spot, gpu}, []Work{{"wasm", 100}}, "[3 2 0]"},
		{[]group{cpu, spot, gpu}, []Work{{"", 15}}, "[3 2 1]"},
		{[]group{cpu, spot, gpu}, []Work{{"xla", 2}}, "[0 1 2]"},
		{[]group{cpu, spot, gpu}, []Work{{"xla:cuda", 9}}, "[0 1 5]"},
		{[]group{cpu, spot, gpu}, []Work{{"xla:tpu", 9}}, "[0 1 0]"},
	} {
		if got := fmt.Sprint(desiredReplicas(c.groups, c.work)); got != c.want {
			t.Errorf("%v: %s, want %s", c.work, got, c.want)
		}
	}
}

// TestRecent checks that scaling up is immediate, and that scaling down waits for the idle time.
func TestRecent(t *testing.T) {
	m, g, began := history{}, &group{name: "g", idle: time.Minute}, time.Now()
	for _, c := range []struct{ second, need, want int }{
		{0, 0, 0}, {1, 5, 5}, {30, 2, 5}, {60, 1, 5}, {61, 1, 2}, {89, 0, 2}, {90, 0, 1}, {121, 0, 0}, {122, 7, 7}, {122, 7, 7},
	} {
		if got := m.stabilise(g, c.need, began.Add(time.Duration(c.second)*time.Second)); got != c.want {
			t.Errorf("after %d s, with %d needed: %d workers, want %d", c.second, c.need, got, c.want)
		}
	}
}

// cluster is a fake Kubernetes API server with Deployments and pods.
type cluster struct {
	deployments, pods string // items
	patched           []string
	asked             int
}

func (c *cluster) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	c.asked++
	list := map[string]string{"/apis/apps/v1/namespaces/n/deployments": c.deployments, "/api/v1/namespaces/n/pods": c.pods}[r.URL.Path]
	switch {
	case r.Header.Get("Authorization") != "Bearer secret":
		w.WriteHeader(http.StatusUnauthorized)
		_, _ = io.WriteString(w, `{"kind": "Status", "message": "who is this?"}`)
	case r.Method == http.MethodPatch:
		var scale struct{ Spec struct{ Replicas int } }
		_ = json.NewDecoder(r.Body).Decode(&scale)
		c.patched = append(c.patched, fmt.Sprint(strings.TrimPrefix(r.URL.Path, "/apis/apps/v1/namespaces/n/deployments/"), " ", scale.Spec.Replicas))
	case r.URL.Query().Get("labelSelector") != "app=drey" || list == "":
		w.WriteHeader(http.StatusNotFound)
	default:
		_, _ = io.WriteString(w, `{"items": [`+list+`]}`)
	}
}

// scaler returns a scaler of a cluster, whose service account has a token.
func (c *cluster) scaler(t *testing.T, token string) *Scaler {
	t.Helper()
	server := httptest.NewTLSServer(c)
	t.Cleanup(server.Close)
	account := t.TempDir()
	for name, text := range map[string][]byte{
		"token": []byte(token + "\n"), "namespace": []byte("n"), "ca.crt": pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}),
	} {
		if err := os.WriteFile(filepath.Join(account, name), text, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	api, err := kube.New(server.URL, account)
	if err != nil {
		t.Fatal(err)
	}
	return New("app=drey", api, slog.New(slog.DiscardHandler))
}

const workers = `{"metadata": {"name": "workers", "annotations": {"drey/min": "0", "drey/max": "%s", "drey/idle": "1m"}}, "spec": {"replicas": %d,
	"template": {"spec": {"containers": [{"args": ["worker", "--engine=auto"], "resources": {"limits": {"cpu": "1500m"}}}]}}}, "status": {"readyReplicas": %d}},
	{"metadata": {"name": "others"}, "spec": {"replicas": 4}}`

// TestScaler checks that Deployments are scaled to the available work, that others are left alone, and that waiting
// users are told why.
func TestScaler(t *testing.T) {
	c := &cluster{deployments: fmt.Sprintf(workers, "3", 0, 0), pods: `{"status": {"conditions": [{"type": "PodScheduled", "reason": "Unschedulable", "message": "0/3 nodes are available: 3 Insufficient cpu. preemption: 0/3 nodes are available."}]}},
		{"status": {"containerStatuses": [{"state": {"waiting": {"reason": "ErrImagePull", "message": "no such image"}}}]}},
		{"status": {"containerStatuses": [{"state": {"waiting": {"reason": "ContainerCreating"}}}]}}`}
	s, now := c.scaler(t, "secret"), time.Now()
	look := func(work []Work, at time.Duration, want, coming string) {
		t.Helper()
		c.patched = nil
		if err := s.reconcile(context.Background(), work, now.Add(at)); err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(c.patched, ", "); got != want || s.Coming() != coming {
			t.Errorf("patched %q, want %q; coming %q, want %q", got, want, s.Coming(), coming)
		}
	}
	look([]Work{{"", 9}}, 0, "workers/scale 3",
		"Kubernetes is starting workers: 0 of 3 are ready; one waits for a node: 0/3 nodes are available: 3 Insufficient cpu; one waits in ErrImagePull: no such image")
	c.deployments = fmt.Sprintf(workers, "3", 3, 3)
	look([]Work{{"", 9}}, time.Second, "", "")
	look(nil, 2*time.Second, "", initialStatus)
	look(nil, 62*time.Second, "workers/scale 0", initialStatus)
	c.deployments, c.asked = fmt.Sprintf(workers, "3", 0, 0), 0
	for i := range 10 {
		look(nil, 63*time.Second+time.Duration(i)*time.Second, "", initialStatus)
	}
	if c.asked != 0 {
		t.Errorf("asked %d times in ten seconds without work", c.asked)
	}
	c.deployments = fmt.Sprintf(workers, "many", 0, 0)
	if err := s.reconcile(context.Background(), []Work{{"", 1}}, now); err == nil || !strings.Contains(err.Error(), `drey/max: "many"`) {
		t.Errorf("a number that is none: %v", err)
	}
	if err := c.scaler(t, "forged").reconcile(context.Background(), nil, now); err == nil || !strings.Contains(err.Error(), "who is this?") {
		t.Errorf("without rights: %v", err)
	}
}
