package kubernetes

import (
	"bufio"
	"bytes"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/google/go-containerregistry/pkg/v1/tarball"

	"github.com/drey-sampler/drey/internal/dev/require"
	"github.com/drey-sampler/drey/internal/provision/image"
)

// The tests need root and some minutes: make test-kubernetes asks for them.
var (
	wanted = flag.Bool("kubernetes", false, "start a Kubernetes on this machine, and test a cluster on it")
	there  = flag.String("machines", "", "a directory in which machines.sh has one running already, which is left so")
)

// machines are a Kubernetes of three nodes, as machines.sh starts them.
type machines struct {
	dir   string
	certs string // directory of the cluster's credentials
}

// needs are programs, and the Debian packages that have them.
var needs = [][2]string{
	{"containerd", "containerd"}, {"ctr", "containerd"}, {"runc", "runc"}, {"/usr/lib/cni/ptp", "containernetworking-plugins"},
	{"nsenter", "util-linux"}, {"ip", "iproute2"}, {"openssl", "openssl"}, {"micromamba", "micromamba"},
}

// start returns a Kubernetes that ends with the test.
func start(t *testing.T) *machines {
	t.Helper()
	if !*wanted {
		t.Skip("skipped: make test-kubernetes runs it")
	}
	t.Setenv("CGO_ENABLED", "0") // images have no libc
	if *there != "" {
		return &machines{dir: *there}
	}
	if runtime.GOOS != "linux" || os.Getuid() != 0 {
		require.Skip(t, "kubernetes", "needs root on Linux")
	}
	if groups, err := os.ReadFile("/proc/self/cgroup"); err != nil || !bytes.Contains(groups, []byte(":memory:")) {
		require.Skip(t, "kubernetes", "needs version 1 of control groups")
	}
	for _, n := range needs {
		if _, err := exec.LookPath(n[0]); err != nil {
			require.Skip(t, "kubernetes", "no "+n[1])
		}
	}
	dir, err := os.MkdirTemp("", "drey-k8s-")
	if err != nil {
		t.Fatal(err)
	}
	m := &machines{dir: dir}
	t.Cleanup(func() {
		if t.Failed() {
			m.tell(t)
		}
		m.script(t, "down")
	})
	if out, err := exec.Command("./machines.sh", "prepare", dir).CombinedOutput(); err != nil {
		require.Skip(t, "kubernetes", "this machine cannot run Kubernetes: "+strings.Join(strings.Fields(string(out)), " "))
	}
	names := filepath.Join(dir, "bin", "names")
	output(t, exec.Command("go", "build", "-o", names, "./names"))
	m.image(t, "names", "1", names)
	m.script(t, "up")
	return m
}

// script calls machines.sh. What it starts goes on, and has the same standard error: so that is a file.
func (m *machines) script(t *testing.T, args ...string) {
	t.Helper()
	log, err := os.CreateTemp(t.TempDir(), "log")
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	cmd := exec.Command("./machines.sh", append([]string{args[0], m.dir}, args[1:]...)...)
	cmd.Stdout, cmd.Stderr = log, log
	if err := cmd.Run(); err != nil {
		text, _ := os.ReadFile(log.Name())
		t.Fatalf("machines.sh %v: %v\n%s", args, err, text)
	}
}

// image makes an image of a program, which the nodes that run and those that start later have.
func (m *machines) image(t *testing.T, name, tag, program string) {
	t.Helper()
	at := filepath.Join(m.dir, "images", path.Base(name)+"-"+tag+".tar")
	if err := os.MkdirAll(filepath.Dir(at), 0o755); err != nil {
		t.Fatal(err)
	}
	p, err := image.ReadProgram(program)
	if err != nil {
		t.Fatal(err)
	}
	built, err := image.New(p)
	if err == nil {
		err = built.WriteArchive(at, name, tag)
	}
	if err != nil {
		t.Fatal(err)
	}
	sockets, err := filepath.Glob(filepath.Join(m.dir, "[1-3]", "containerd.sock"))
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range sockets {
		output(t, exec.Command("ctr", "-a", s, "-n", "k8s.io", "images", "import", at))
	}
}

// registry is the address of the test's registry, in the control plane's network namespace. The nodes know it.
const registry = "10.96.0.1:5000"

// startRegistry starts a registry, which has only a base image for XLA, and gives the test's commands Docker credentials for it.
func (m *machines) startRegistry(t *testing.T) {
	t.Helper()
	dir := t.TempDir()
	t.Setenv("DOCKER_CONFIG", dir)
	config := `{"auths": {"` + registry + `": {"username": "ann", "password": "secret"}}}`
	if err := os.WriteFile(filepath.Join(dir, "config.json"), []byte(config), 0o600); err != nil {
		t.Fatal(err)
	}
	output(t, exec.Command("go", "build", "-o", dir, "./registry"))
	cmd := m.command(filepath.Join(dir, "registry"), registry)
	if hasPlugin() {
		base := filepath.Join(dir, "base.tar")
		if err := tarball.WriteToFile(base, reference(t, "base:1"), baseImage(t)); err != nil {
			t.Fatal(err)
		}
		cmd.Args = append(cmd.Args, base)
	}
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	})
	if _, err := bufio.NewReader(out).ReadString('\n'); err != nil {
		t.Fatalf("the registry does not start: %v", err)
	}
}

// command returns a command that runs where the cluster is to be reached.
func (m *machines) command(args ...string) *exec.Cmd {
	return exec.Command(filepath.Join(m.dir, "run"), args...)
}

func (m *machines) kubectl(t *testing.T, args ...string) string {
	t.Helper()
	return output(t, m.command(append([]string{"kubectl"}, args...)...))
}

// apply has Kubernetes make objects, or change them.
func (m *machines) apply(t *testing.T, objects string) {
	t.Helper()
	cmd := m.command("kubectl", "apply", "-f", "-")
	cmd.Stdin = strings.NewReader(objects)
	output(t, cmd)
}

// tell logs how the cluster is. Its last message, which CI's summary repeats, says why pods are not ready.
func (m *machines) tell(t *testing.T) {
	ask := func(args ...string) string {
		out, _ := m.command(append([]string{"kubectl"}, args...)...).CombinedOutput()
		return string(out)
	}
	t.Log(ask("get", "nodes,pods,events", "--all-namespaces", "-o", "wide"))
	var trouble strings.Builder
	const eachPod = `jsonpath={range .items[*]}{.metadata.namespace} {.metadata.name} {.status.phase} {.status.conditions[?(@.type=="Ready")].status}{"\n"}{end}`
	for line := range strings.Lines(ask("get", "pods", "--all-namespaces", "-o", eachPod)) {
		pod := strings.Fields(line)
		if len(pod) < 3 {
			trouble.WriteString(line) // kubectl's error
			continue
		}
		log := ask("logs", "--namespace", pod[0], pod[1], "--tail=30")
		t.Logf("%s/%s:\n%s", pod[0], pod[1], log)
		if pod[len(pod)-1] != "True" {
			warnings := ask("get", "events", "--namespace", pod[0], "--field-selector=type=Warning,involvedObject.name="+pod[1],
				"--sort-by=lastTimestamp", "-o", `jsonpath={range .items[*]}{.message}{"\n"}{end}`)
			fmt.Fprintf(&trouble, "%s is %s: %.200s; %.200s\n", pod[1], pod[2], lastLine(warnings), lastLine(log))
		}
	}
	if trouble.Len() > 0 {
		t.Log(trouble.String())
	}
}

func lastLine(text string) string {
	text = strings.TrimSpace(text)
	return text[strings.LastIndexByte(text, '\n')+1:]
}

// output returns what a command prints. A command that fails ends the test.
func output(t *testing.T, cmd *exec.Cmd) string {
	t.Helper()
	var said bytes.Buffer
	cmd.Stderr = &said
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s%s", strings.Join(cmd.Args, " "), err, out, said.Bytes())
	}
	return string(out)
}

// patience is how long anything may take, on a machine that does other things as well.
const patience = 4 * time.Minute

// await waits until a condition holds.
func await(t *testing.T, what string, holds func() bool) {
	t.Helper()
	began := time.Now()
	for !holds() {
		if time.Since(began) > patience {
			t.Fatalf("%s: it does not come to that", what)
		}
		time.Sleep(500 * time.Millisecond)
	}
	t.Logf("%s: after %.0f s", what, time.Since(began).Seconds())
}
