//go:build unix

package browser

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"
	"time"
)

var cost = flag.Bool("cost", false, "measure what the page of 10,000 chains costs a coordinator and the browser")

// wide is a model of 200 parameters.
const wide = "parameters { vector[200] x; } model { x ~ std_normal(); }"

// aside lets the browser go before a process, as if that had a machine of its own.
func aside(cmd *exec.Cmd) *exec.Cmd {
	nice := exec.Command("nice", append([]string{"-n", "19"}, cmd.Args...)...)
	nice.Dir, nice.Env = cmd.Dir, cmd.Env
	return nice
}

// TestCost looks at a run of 10,000 chains and 200 parameters while it goes on. It logs the page's part of the coordinator's profile, and the frames that
// took more than 50 ms, which people see as a jerk.
func TestCost(t *testing.T) {
	if !*cost {
		t.Skip("skipped: make test-load runs it")
	}
	const watched = 60 // seconds
	b, at := start(t), ports(t, 2)
	c := &cluster{t: t, home: t.TempDir(), urls: []string{fmt.Sprintf("nats://127.0.0.1:%d", at[0])}}
	c.certs = filepath.Join(c.home, "certs")
	c.must("certs", c.certs, "--hosts", "127.0.0.1")
	observed := fmt.Sprintf("127.0.0.1:%d", at[1])
	begin(t, aside(drey(t, c.home, "coordinator", "--dir", filepath.Join(c.home, "a"), "--listen", fmt.Sprintf("127.0.0.1:%d", at[0]),
		"--certs", filepath.Join(c.certs, "coordinator"), "--page", "127.0.0.1:0", "--observe", observed, "--pprof"))).line(t, "msg=ready")
	begin(t, aside(drey(t, c.home, "worker", "--cluster", c.urls[0], "--certs", filepath.Join(c.certs, "worker"), "--slots", "1")))
	if err := os.WriteFile(filepath.Join(c.home, "wide.stan"), []byte(wide), 0o644); err != nil {
		t.Fatal(err)
	}
	c.must("submit", "wide.stan", "--name", "wide", "--seed", "1", "--chains", "10000", "--warmup", "0", "--step-size", "0.4", "--draws", "200", "--thin", "5")
	p := b.open(t, c.must("page", "--link"), 1440, false)
	p.click("tbody a", "wide")
	// The charts need the first diagnostics of all chains, which takes one slow core about two minutes.
	p.until(10*time.Minute, `document.querySelectorAll('.picture svg').length === 4`)
	p.eval(`window.jerks = []; new PerformanceObserver((all) => jerks.push(...all.getEntries().map((e) => [Math.round(e.duration), ...e.scripts.map((s) => s.invoker + " " + Math.round(s.duration))].join(" ")))).observe({type: 'long-animation-frame'})`)
	far := `document.querySelector('.far').innerText`
	before := p.eval(far)
	profile, err := exec.Command("go", "tool", "pprof", "-top", "-nodefraction=0", "-unit=s", `-focus=drey/internal/dashboard\.|net/http\.\(\*conn\)`, "-ignore=pprof",
		fmt.Sprintf("http://%s/debug/pprof/profile?seconds=%d", observed, watched)).CombinedOutput()
	spent := regexp.MustCompile(`accounting for ([\d.]+)s?, .* of ([\d.]+)s total`).FindSubmatch(profile)
	if err != nil || spent == nil {
		t.Fatalf("go tool pprof: %v\n%s", err, profile)
	}
	after := p.eval(far)
	if after == before {
		t.Errorf("the page stands still at %v", before)
	}
	t.Logf("from %v to %v", before, after)
	t.Logf("in %d s the coordinator had a core for %s s, %s s of them for the page; frames of more than 50 ms: %v", watched, spent[2], spent[1], p.eval("JSON.stringify(jerks)"))
	if *pictures != "" {
		p.picture(filepath.Join(*pictures, "wide.png"))
	}
}
