package autoscale

import (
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

// packs returns the work of some packs that each use one core.
func packs(engine string, n int) Work { return Work{Engines: []string{engine}, Cores: n, Workers: n} }

func TestNeeds(t *testing.T) {
	cpu := group{name: "cpu", engine: "wasm", slots: 2, max: 3}
	spot := group{name: "spot", engine: "wasm", slots: 4, min: 1, max: 2}
	gpu := group{name: "gpu", engine: "xla:cuda", slots: 1, max: 5}
	all := []group{cpu, spot, gpu}
	for _, c := range []struct {
		groups []group
		work   []Work
		want   string
	}{
		{nil, []Work{packs("wasm", 3)}, "[]"},
		{all, nil, "[0 1 0]"},
		{all, []Work{packs("wasm", 0)}, "[0 1 0]"},
		{all, []Work{packs("wasm", 1)}, "[1 1 0]"},
		{all, []Work{packs("wasm", 3)}, "[2 1 0]"},
		{all, []Work{packs("wasm", 3), packs("wasm", 2)}, "[3 1 0]"},
		{all, []Work{packs("wasm", 6), packs("wasm", 5)}, "[3 2 0]"},
		{all, []Work{packs("wasm", 1024)}, "[3 2 0]"},
		{all, []Work{{Engines: []string{"wasm", "xla:cuda"}, Cores: 15, Workers: 15}}, "[3 2 1]"},
		{all, []Work{packs("xla", 2)}, "[0 1 2]"},
		{all, []Work{packs("xla:cuda", 9)}, "[0 1 5]"},
		{all, []Work{packs("xla:tpu", 9)}, "[0 1 0]"},
		{[]group{{engine: "xla", slots: 1, max: 5}}, []Work{packs("xla:cuda", 2)}, "[2]"},
		{all, []Work{{Engines: []string{"wasm"}, Cores: 100, Workers: 2}}, "[2 1 0]"},
		{all, []Work{{Engines: []string{"wasm"}, Cores: 100, Workers: 4}}, "[3 1 0]"},
		{all, []Work{{Engines: []string{"wasm"}, Cores: 2, Workers: 16}}, "[1 1 0]"},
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

// cluster is a fake Kubernetes API server.
type cluster struct {
	deployments, pods, events string // items
	olderRole                 bool   // events can't be listed
	patched                   []string
	asked                     int
}

func (c *cluster) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	c.asked++
	_, path, _ := strings.Cut(r.URL.Path, "/namespaces/n/")
	list, isList := map[string]string{"deployments": c.deployments, "pods": c.pods, "events": c.events}[path]
	switch {
	case r.Header.Get("Authorization") != "Bearer secret":
		w.WriteHeader(http.StatusUnauthorized)
		_, _ = io.WriteString(w, `{"kind": "Status", "message": "who is this?"}`)
	case c.olderRole && path == "events":
		w.WriteHeader(http.StatusForbidden)
	case r.Method == http.MethodPatch:
		var patch struct{ Spec struct{ Replicas int } }
		_ = json.NewDecoder(r.Body).Decode(&patch)
		c.patched = append(c.patched, fmt.Sprint(path, " ", patch.Spec.Replicas))
	case !isList || (path != "events" && r.URL.Query().Get("labelSelector") != "app=drey"):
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

// deploymentOf returns a group of up to 3 workers of 2 CPUs, whose pods have the label group=NAME. status has further fields.
func deploymentOf(name, engine string, replicas, ready int, status string) string {
	return fmt.Sprintf(`{"metadata": {"name": %[1]q, "annotations": {"drey/min": "0", "drey/max": "3", "drey/idle": "1m"}},
		"spec": {"replicas": %[3]d, "selector": {"matchLabels": {"group": %[1]q}}, "template": {"spec": {"containers": [
			{"args": ["worker", "--engine=%[2]s", "--slots=$(CPU_LIMIT)"], "resources": {"limits": {"cpu": "1500m"}}}]}}},
		"status": {%[5]s "readyReplicas": %[4]d}}`, name, engine, replicas, ready, status)
}

// epoch is the time of a test's first pass.
var epoch = time.Date(2027, 1, 2, 3, 0, 0, 0, time.UTC)

// pass makes a pass some seconds after epoch, and checks what it patches.
func (c *cluster) pass(t *testing.T, s *Scaler, second int, load Load, want string) {
	t.Helper()
	c.patched = nil
	if err := s.reconcile(t.Context(), &load, epoch.Add(time.Duration(second)*time.Second)); err != nil {
		t.Fatal(err)
	}
	if got := strings.Join(c.patched, ", "); got != want {
		t.Errorf("after %d s: patched %q, want %q", second, got, want)
	}
}

// TestScaler checks that only the group of the available work is scaled, and that other Deployments are left alone.
func TestScaler(t *testing.T) {
	c := &cluster{}
	set := func(replicas, ready int) {
		c.deployments = deploymentOf("gpu", "xla:cuda", 0, 0, "") + "," + deploymentOf("cpu", "auto", replicas, ready, "") +
			`, {"metadata": {"name": "others"}, "spec": {"replicas": 4}}`
	}
	s, busy := c.scaler(t, "secret"), Load{Work: []Work{packs("wasm", 1024)}}
	coming := func(engine, want string) {
		t.Helper()
		if got, stuck := s.Coming(engine); got != want || stuck {
			t.Errorf("coming for %s: %q (stuck: %v), want %q", engine, got, stuck, want)
		}
	}
	set(0, 0)
	if got := fmt.Sprint(s.Groups(t.Context())); got != "[{xla:cuda 3 0} {wasm 6 0}]" {
		t.Errorf("groups %s", got)
	}
	c.pass(t, s, 0, busy, "deployments/cpu/scale 3")
	coming("wasm", "Kubernetes is starting workers: 0 of 3 are ready")
	coming("xla", initialStatus)
	set(3, 3)
	c.pass(t, s, 1, busy, "")
	coming("wasm", "")
	c.pass(t, s, 2, Load{}, "")
	coming("wasm", initialStatus)
	c.pass(t, s, 62, Load{}, "deployments/cpu/scale 0")
	set(0, 0)
	c.asked = 0
	for i := range 10 {
		c.pass(t, s, 63+i, Load{}, "")
	}
	if c.asked != 0 {
		t.Errorf("asked %d times in ten seconds without work", c.asked)
	}
	c.deployments = strings.Replace(c.deployments, `"3"`, `"many"`, 1)
	if err := s.reconcile(t.Context(), &busy, epoch); err == nil || !strings.Contains(err.Error(), `drey/max: "many"`) {
		t.Errorf("a number that is none: %v", err)
	}
	if err := c.scaler(t, "forged").reconcile(t.Context(), &Load{}, epoch); err == nil || !strings.Contains(err.Error(), "who is this?") {
		t.Errorf("without rights: %v", err)
	}
}

// TestShrink checks that a group loses no pod while one sums rows, whatever its demand.
func TestShrink(t *testing.T) {
	const pod = `{"metadata": {"name": %q, "labels": {"group": "cpu"}}}`
	pods := fmt.Sprintf(pod+","+pod+","+pod, "a", "b", "c")
	work := []Work{packs("wasm", 1)}
	for name, x := range map[string]struct {
		summing []string
		want    string
	}{
		"all sum":        {summing: []string{"a", "b", "c"}},
		"one sums":       {summing: []string{"b"}},
		"only packs":     {want: "deployments/cpu/scale 1"},
		"rows elsewhere": {summing: []string{"x"}, want: "deployments/cpu/scale 1"},
	} {
		t.Run(name, func(t *testing.T) {
			c := &cluster{deployments: deploymentOf("cpu", "auto", 3, 3, ""), pods: pods}
			s := c.scaler(t, "secret")
			c.pass(t, s, 0, Load{Work: work}, "") // a new leader does not know yet who sums rows
			c.pass(t, s, 61, Load{Work: work, Summing: x.summing}, x.want)
		})
	}
}

// TestReasons checks what a run is told about a pod, or the lack of one, in each of the ways in which Kubernetes reports it.
func TestReasons(t *testing.T) {
	const (
		starting = "Kubernetes is starting workers: 0 of 1 are ready; "
		onNode   = `"spec": {"nodeName": "n1"}, `
		here     = "pod w-1 on node n1: "
		creating = onNode + `"status": {"phase": "Pending", "containerStatuses": [{"state": {"waiting": {"reason": "ContainerCreating"}}}]}`
		noSecret = `{"involvedObject": {"name": "w-1"}, "reason": "FailedMount", "message": "MountVolume.SetUp failed: secret \"s\" not found"},
			{"involvedObject": {"name": "w-2"}, "reason": "BackOff", "lastTimestamp": "2027-01-02T03:00:00Z"}`
	)
	container := func(state, last string) string {
		return onNode + `"status": {"phase": "Running", "containerStatuses": [{"state": {` + state + `}, "lastState": {` + last + `}}]}`
	}
	killed := func(at string) string {
		return `"terminated": {"exitCode": 137, "reason": "OOMKilled", "message": "a log line", "finishedAt": "2027-01-02T` + at + `Z"}`
	}
	evicted := func(at string) string {
		return onNode + `"status": {"phase": "Failed", "reason": "Evicted", "message": "The node was low on resource: memory. ",
			"conditions": [{"type": "Ready", "status": "False", "lastTransitionTime": "2027-01-02T` + at + `Z"}]}`
	}
	backOff := `"waiting": {"reason": "CrashLoopBackOff", "message": "back-off 40s restarting failed container=worker"}`
	for name, x := range map[string]struct {
		pod, events, status string
		ready               int
		olderRole, healthy  bool
		want                string
	}{
		"crash loop": {
			pod:  container(backOff, `"terminated": {"exitCode": 1, "reason": "Error", "message": "level=INFO\ndrey: no plugin\n\u001b[2Jfor cuda\n"}`),
			want: starting + here + `CrashLoopBackOff: Error, exit status 1: drey: no plugin \x1b[2Jfor cuda`,
		},
		"panic": {
			pod:  container(`"terminated": {"exitCode": 2, "reason": "Error", "message": "panic: oops\n\ngoroutine 1"}`, ""),
			want: starting + here + "Error: exit status 2: panic: oops",
		},
		"killed again and again": {pod: container(backOff, killed("02:00:00")), want: starting + here + "CrashLoopBackOff: OOMKilled, exit status 137"},
		"killed and restarted":   {pod: container(`"running": {}`, killed("02:59:50")), ready: 1, want: here + "OOMKilled: exit status 137"},
		"killed long ago":        {pod: container(`"running": {}`, killed("02:00:00")), ready: 1, healthy: true},
		"evicted":                {pod: evicted("02:59:50"), want: starting + here + "Evicted: The node was low on resource: memory"},
		"evicted long ago":       {pod: evicted("02:00:00"), ready: 1, healthy: true},
		"quota": {
			status: `"conditions": [{"type": "ReplicaFailure", "status": "True", "reason": "FailedCreate", "message": "pods \"w-1\" is forbidden: exceeded quota: q"}],`,
			want:   starting + `deployment cpu: FailedCreate: pods "w-1" is forbidden: exceeded quota: q`,
		},
		"gate": {
			pod:  `"spec": {"schedulingGates": [{"name": "kueue.x-k8s.io/admission"}]}, "status": {"phase": "Pending"}`,
			want: starting + "pod w-1: SchedulingGated: it waits for the gate kueue.x-k8s.io/admission",
		},
		"no node": {
			pod: `"status": {"phase": "Pending", "conditions": [{"type": "PodScheduled", "status": "False", "reason": "Unschedulable",
				"message": "0/3 nodes are available: 3 Insufficient cpu. preemption: 0/3 nodes are available."}]}`,
			want: starting + "pod w-1: Unschedulable: 0/3 nodes are available: 3 Insufficient cpu",
		},
		"image": {
			pod:  container(`"waiting": {"reason": "ErrImagePull", "message": "no such image"}`, ""),
			want: starting + here + "ErrImagePull: no such image",
		},
		"secret of a volume": {pod: creating, events: noSecret, want: starting + here + `FailedMount: MountVolume.SetUp failed: secret "s" not found`},
		"no events":          {pod: creating, events: noSecret, olderRole: true, healthy: true, want: starting + here + "ContainerCreating"},
	} {
		t.Run(name, func(t *testing.T) {
			c := &cluster{deployments: deploymentOf("cpu", "auto", 1, x.ready, x.status), events: x.events, olderRole: x.olderRole}
			c.pods = `{"metadata": {"name": "of-another-group"}, ` + container(backOff, "") + `}`
			if x.pod != "" {
				c.pods += `, {"metadata": {"name": "w-1", "labels": {"group": "cpu"}}, ` + x.pod + `}`
			}
			s := c.scaler(t, "secret")
			c.pass(t, s, 0, Load{Work: []Work{packs("wasm", 1)}}, "")
			if got, stuck := s.Coming("wasm"); got != x.want || stuck == x.healthy {
				t.Errorf("%q (stuck: %v), want %q", got, stuck, x.want)
			}
		})
	}
}
