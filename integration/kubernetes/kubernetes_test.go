package kubernetes

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/integration/internal/executable"
	"github.com/drey-sampler/drey/internal/cluster/feature"
	"github.com/drey-sampler/drey/internal/version/build"
)

// before is the release whose clusters are upgraded.
const before = feature.OldestRelease

// person is somebody at a computer, with a version of drey.
type person struct {
	at   *machines
	drey string // the program
}

func (p person) run(t *testing.T, args ...string) string {
	t.Helper()
	return output(t, p.at.command(append([]string{p.drey}, args...)...))
}

// chart is where the chart lies, and chartTag the image's tag that it has unless it is told another.
const chart, chartTag = "../../deploy/helm", build.Number

func TestMain(m *testing.M) {
	defer executable.Remove()
	m.Run()
}

func TestCluster(t *testing.T) {
	m := start(t)
	t.Setenv("DREY_CLUSTER", "")
	if err := errors.Join(os.Unsetenv("DREY_CLUSTER"), os.Unsetenv("DREY_CERTS")); err != nil {
		t.Fatal(err)
	}
	drey, err := executable.Drey()
	if err != nil {
		t.Fatal(err)
	}
	now := person{m, drey}
	m.image(t, "drey", chartTag, now.drey)
	m.startRegistry(t)
	m.startStorage(t)
	t.Run("without values", func(t *testing.T) { withoutValues(t, m, now) })
	t.Run("in one command", func(t *testing.T) { inOneCommand(t, m, now) })
	t.Run("requests", func(t *testing.T) { requests(t, m, now) })
	t.Run("upgraded and losing nodes", func(t *testing.T) { losingNodes(t, m, now) })
}

// withoutValues: the chart as it is makes certificates and a cluster, whose workers come for a run.
func withoutValues(t *testing.T, m *machines, now person) {
	c := installCluster(t, m, now, "plain")
	c.awaitNoWorkers(t)
	t.Run("detached", c.detached)
	run := sampling{3, 4, 200}
	run.check(t, now, now, run.begin(t, now, now), true)
	if said := now.run(t, "down"); !strings.Contains(said, "left running") {
		t.Errorf("drey down of a joined cluster prints %q", said)
	}
	output(t, m.command("helm", "uninstall", "drey", "--namespace", "plain"))
}

// inOneCommand: given an empty registry, drey up pushes its image and creates a cluster of three coordinators. drey down
// leaves nothing of it.
func inOneCommand(t *testing.T, m *machines, now person) {
	t.Setenv("DREY_HOME", t.TempDir())
	now.run(t, "up", "k8s", "--namespace", "own", "--workers", "2", "--registry", registry)
	if image := m.kubectl(t, "get", "statefulset", "--namespace", "own", "-o", "jsonpath={..image}"); !strings.HasPrefix(image, registry+"/drey:build-") {
		t.Errorf("the coordinators run %s", image)
	}
	if n := m.kubectl(t, "get", "statefulset", "--namespace", "own", "-o", "jsonpath={.items[*].status.readyReplicas}"); n == "" || n == "1" {
		t.Errorf("%q coordinators are ready, want most of three", n)
	}
	run := sampling{3, 4, 200}
	run.check(t, now, now, run.begin(t, now, now), true)
	if workers := now.run(t, "workers", "--json"); !strings.Contains(workers, `"slots":1`) || strings.Contains(workers, `"slots":2`) {
		t.Errorf("workers with one CPU: %s", workers)
	}
	t.Run("bad neighbours", func(t *testing.T) { badNeighbours(t, m, now, "own") })
	t.Run("bucket to predictions", func(t *testing.T) { bucketToPredictions(t, m, now, "own") })
	t.Run("switching workers", func(t *testing.T) { switchingWorkers(t, m, now, "own") })
	m.kubectl(t, "delete", "secret", "drey-storage", "--namespace", "own", "--ignore-not-found") // the tutorial's
	t.Run("down", func(t *testing.T) { takingDown(t, m, now, "own") })
}

// takingDown: drey down leaves only what is the user's, and removes a namespace of drey up that has nothing else.
func takingDown(t *testing.T, m *machines, now person, namespace string) {
	m.kubectl(t, "create", "configmap", "notes", "--namespace", namespace)
	said, err := m.command(now.drey, "down", "--yes").CombinedOutput()
	if err != nil || !bytes.Contains(said, []byte("was kept, since it has configmap/notes\n")) {
		t.Errorf("drey down with a user's object: %v: %s", err, said)
	}
	m.kubectl(t, "delete", "configmap", "notes", "--namespace", namespace)

	// An up that fails has still made objects. No node has this image.
	if said, err := m.command(now.drey, "up", "k8s", "--namespace", namespace, "--image", "missing:1").CombinedOutput(); err == nil {
		t.Errorf("drey up without an image: %s", said)
	}
	now.run(t, "down", "--yes")
	await(t, "the namespace has gone", func() bool { return m.kubectl(t, "get", "namespace", namespace, "--ignore-not-found") == "" })
}

// losingNodes: a cluster of an earlier version is upgraded while a run goes on; then a run of 200 chains starts workers, loses a node that is drained, and the
// one of the coordinator that leads by a power cut. The draws are those of drey run, and the workers go.
func losingNodes(t *testing.T, m *machines, now person) {
	t.Setenv("DREY_HOME", t.TempDir())
	m.secrets(t, now)
	earlier, ok := buildEarlier(t, m)
	if !ok {
		earlier = now
		now.run(t, fromManual(t, "drey image", "--tag 1")...)
	}
	m.install(t)
	m.kubectl(t, "scale", "deployment", "drey-worker", "--replicas=3")
	now.run(t, "up", "k8s")
	run := sampling{5, 24, 1000}
	id := run.begin(t, now, earlier)
	m.upgrade(t, now)
	run.check(t, now, earlier, id, !ok) // two versions may give other draws

	run = sampling{7, 200, 600}
	id = run.begin(t, now, now)
	leads := m.leader(t, "default")
	other := (leads + 1) % coordinators
	t.Logf("coordinator %d leads; the node of coordinator %d is drained", leads, other)
	node := m.nodeOf(t, other)
	m.kubectl(t, "drain", node, "--ignore-daemonsets", "--delete-emptydir-data", "--timeout=120s")
	m.kubectl(t, "uncordon", node)
	m.ready(t, "default")
	leads = m.leader(t, "default")
	node = m.nodeOf(t, leads)
	// However long the drain took, the run has work left when the power goes.
	const more = 2400
	now.run(t, "extend", id, "--draws", fmt.Sprint(more))
	run.draws += more
	watching := m.command(now.drey, "watch", id)
	seen, err := os.Create(filepath.Join(t.TempDir(), "seen"))
	if err != nil {
		t.Fatal(err)
	}
	defer seen.Close()
	watching.Stdout, watching.Stderr = seen, seen
	if err := watching.Start(); err != nil {
		t.Fatal(err)
	}
	await(t, "drey watch shows the run", func() bool {
		info, err := seen.Stat()
		return err == nil && info.Size() > 0
	})
	t.Logf("coordinator %d leads, %d of %d draws are stored; the power of its node is cut", leads, committed(t, now, id), run.chains*run.draws)
	m.script(t, "off", strings.TrimPrefix(node, "node"))
	if committed(t, now, id) == run.chains*run.draws {
		t.Error("the run was done before the power was cut: it has to last longer")
	}
	if err := watching.Wait(); err != nil {
		text, _ := os.ReadFile(seen.Name())
		t.Errorf("drey watch: %v\n%s", err, text)
	}
	run.check(t, now, now, id, true)
	await(t, "the workers have gone", func() bool {
		return m.kubectl(t, "get", "deployment", "drey-worker", "-o", "jsonpath={.spec.replicas}") == "0"
	})
	m.script(t, "start", strings.TrimPrefix(node, "node"))
	m.ready(t, "default")
}

// buildEarlier returns drey of the earlier version, whose image the nodes have then; false where its source is not here.
func buildEarlier(t *testing.T, m *machines) (person, bool) {
	t.Helper()
	dir := t.TempDir()
	archive := exec.Command("git", "archive", "--output", filepath.Join(dir, "source.tar"), before)
	archive.Dir = "../.."
	if out, err := archive.CombinedOutput(); err != nil {
		t.Logf("skipped: the upgrade from %s, which is not here (%s)", before, strings.TrimSpace(string(out)))
		return person{}, false
	}
	output(t, exec.Command("tar", "-C", dir, "-xf", filepath.Join(dir, "source.tar")))
	p := person{m, filepath.Join(dir, "drey-"+before)}
	cmd := exec.Command("go", "build", "-buildvcs=false", "-o", p.drey, "./cmd/drey")
	cmd.Dir = dir
	output(t, cmd)
	m.image(t, registry+"/drey", "1", p.drey)
	return p, true
}

const coordinators = 3

// fromManual returns the arguments of the manual's command that starts with start and contains with, for the test's
// registry.
func fromManual(t *testing.T, start, with string) []string {
	t.Helper()
	page, err := os.ReadFile("../../docs/clusters/kubernetes.md")
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(strings.NewReplacer("\\\n", "", "REGISTRY", registry, "deploy/helm", chart).Replace(string(page))) {
		if strings.HasPrefix(line, start) && strings.Contains(line, with) {
			return strings.Fields(line)[1:]
		}
	}
	t.Fatalf("the manual has no command %s with %s", start, with)
	return nil
}

// upgrade pushes an image and upgrades to it with the manual's commands. It also turns scaling on.
func (m *machines) upgrade(t *testing.T, now person) {
	t.Helper()
	now.run(t, fromManual(t, "drey image", "--tag 2")...)
	output(t, m.command(slices.Concat([]string{"helm"}, fromManual(t, "helm upgrade", "tag=2"), []string{"--set=scaling=true"})...))
	m.kubectl(t, "rollout", "status", "statefulset/drey-coordinator", "--timeout=240s")
}

// install runs the manual's helm install, with a platform team's pod settings. Workers get a fraction of a CPU, so that
// runs last while nodes come and go.
func (m *machines) install(t *testing.T) {
	t.Helper()
	m.kubectl(t, "create", "priorityclass", "sampling", "--value=100")
	m.kubectl(t, "create", "serviceaccount", "scaler")
	values, err := json.Marshal(map[string]any{
		"scaling": false, "runAsUser": 1000680000, "runAsGroup": 0, "priorityClass": "sampling",
		"podLabels": map[string]any{"team": "statistics"}, "podAnnotations": map[string]any{"example.org/inject": false},
		"env":               []any{map[string]any{"name": "TMPDIR", "value": "/scratch"}},
		"extraVolumes":      []any{map[string]any{"name": "scratch", "emptyDir": map[string]any{}}},
		"extraVolumeMounts": []any{map[string]any{"name": "scratch", "mountPath": "/scratch"}},
		"certificates":      map[string]any{"from": "secrets"},
		"coordinators":      map[string]any{"serviceAccount": "scaler", "resources": map[string]any{"requests": map[string]any{"cpu": "100m", "memory": "200Mi"}}},
		"workers": map[string]any{"cpu": map[string]any{"max": 3, "idle": "10s", "resources": map[string]any{
			"requests": map[string]any{"cpu": "100m", "memory": "100Mi"}, "limits": map[string]any{"cpu": "200m", "memory": "1Gi"},
		}}},
	})
	if err != nil {
		t.Fatal(err)
	}
	helm := m.command(slices.Concat([]string{"helm"}, fromManual(t, "helm install", "tag=1"), []string{"--values=-"})...)
	helm.Stdin = bytes.NewReader(values)
	output(t, helm)
}

// secrets has the cluster keep certificates.
func (m *machines) secrets(t *testing.T, p person) {
	t.Helper()
	m.certs = filepath.Join(t.TempDir(), "certs")
	hosts := []string{"drey"}
	for i := range coordinators {
		hosts = append(hosts, fmt.Sprintf("drey-coordinator-%d.drey-coordinator", i))
	}
	p.run(t, "certs", m.certs, "--hosts", strings.Join(hosts, ","))
	for _, role := range []string{"coordinator", "worker", "client"} {
		m.apply(t, m.kubectl(t, "create", "secret", "generic", "drey-"+role, "--from-file="+filepath.Join(m.certs, role), "--dry-run=client", "-o", "yaml"))
	}
}

// ready waits until all coordinators are.
func (m *machines) ready(t *testing.T, namespace string) {
	t.Helper()
	await(t, "all coordinators are ready", func() bool {
		return m.kubectl(t, "get", "statefulset", "drey-coordinator", "--namespace", namespace, "-o", "jsonpath={.status.readyReplicas}") == fmt.Sprint(coordinators)
	})
}

// leader returns the number of the coordinator that leads, by its metrics.
func (m *machines) leader(t *testing.T, namespace string) (leads int) {
	t.Helper()
	await(t, "a coordinator leads", func() bool {
		leads = -1
		for i := range coordinators {
			out, err := m.command("kubectl", "get", "--raw", fmt.Sprintf("/api/v1/namespaces/%s/pods/drey-coordinator-%d:9222/proxy/metrics", namespace, i)).Output()
			if err == nil && strings.Contains(string(out), "\ndrey_leads 1\n") {
				leads = i
			}
		}
		return leads >= 0
	})
	return leads
}

// nodeOf returns the node that a coordinator is on.
func (m *machines) nodeOf(t *testing.T, coordinator int) string {
	t.Helper()
	return m.kubectl(t, "get", "pod", fmt.Sprintf("drey-coordinator-%d", coordinator), "-o", "jsonpath={.spec.nodeName}")
}

// sampling is a run of eight schools, under NUTS for its pooled warmup.
type sampling struct{ seed, chains, draws int }

func (s sampling) args() []string {
	return []string{"eight-schools", "--kernel", "nuts", "--seed", fmt.Sprint(s.seed), "--chains", fmt.Sprint(s.chains), "--draws", fmt.Sprint(s.draws), "--warmup", "300", "--save", "theta"}
}

// begin submits the run with somebody's version of drey, and waits until it is under way.
func (s sampling) begin(t *testing.T, now, by person) string {
	t.Helper()
	submit := append([]string{"submit"}, s.args()...)
	var id string
	if by == now {
		id = now.run(t, submit...)
	} else {
		id = by.through(t, submit...)
	}
	id = strings.TrimSpace(id)
	await(t, "the run samples", func() bool { return committed(t, now, id) > 0 })
	return id
}

// through runs a command of a version that opens no forward itself.
func (p person) through(t *testing.T, args ...string) string {
	t.Helper()
	forward := p.at.command("kubectl", "port-forward", "service/drey", ":4222")
	out, err := forward.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := forward.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() {
		_ = forward.Process.Kill()
		_ = forward.Wait()
	}()
	line, err := bufio.NewReader(out).ReadString('\n')
	where, _, ok := strings.Cut(strings.TrimPrefix(line, "Forwarding from "), " ")
	if err != nil || !ok {
		t.Fatalf("kubectl port-forward: %q, %v", line, err)
	}
	cmd := p.at.command(append([]string{p.drey}, args...)...)
	cmd.Env = append(os.Environ(), "DREY_CLUSTER=nats://"+where, "DREY_CERTS="+filepath.Join(p.at.certs, "client"))
	return output(t, cmd)
}

// committed returns how many draws of a run are stored.
func committed(t *testing.T, p person, id string) int {
	t.Helper()
	for line := range strings.Lines(p.run(t, "ls", "--json")) {
		var run struct {
			Run       string `json:"run"`
			Committed int    `json:"committed"`
		}
		if err := json.Unmarshal([]byte(line), &run); err != nil {
			t.Fatalf("drey ls --json: %q: %v", line, err)
		}
		if run.Run == id {
			return run.Committed
		}
	}
	return 0
}

// check waits until the run has ended, and compares its draws with those that somebody's drey run makes, if they are to be the same.
func (s sampling) check(t *testing.T, now, by person, id string, same bool) {
	t.Helper()
	now.run(t, "watch", id)
	dir := t.TempDir()
	pulled, alone := filepath.Join(dir, "pulled"), filepath.Join(dir, "alone")
	now.run(t, "pull", id, pulled)
	got := now.run(t, "export", pulled, "--format", "csv")
	if lines := strings.Count(got, "\n"); lines != 1+s.chains*s.draws {
		t.Errorf("%d lines of draws, want %d", lines, 1+s.chains*s.draws)
	}
	if !same {
		return
	}
	by.run(t, append([]string{"run", "--quiet", "--out", alone}, s.args()...)...)
	if want := now.run(t, "export", alone, "--format", "csv"); got != want {
		t.Errorf("the draws of %s are not those of drey run", id)
	}
}
