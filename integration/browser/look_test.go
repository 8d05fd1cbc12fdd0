//go:build unix

package browser

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"testing"
)

var pictures = flag.String("pictures", "", "write pictures of the page into this directory")

// press presses a key.
func (p *tab) press(key string, code int) {
	p.t.Helper()
	for _, kind := range []string{"keyDown", "keyUp"} {
		event := map[string]any{"type": kind, "key": key, "code": key, "windowsVirtualKeyCode": code}
		if key == "Enter" && kind == "keyDown" {
			event["text"] = "\r"
		}
		if _, err := p.b.call(p.session, "Input.dispatchKeyEvent", event); err != nil {
			p.t.Fatal(err)
		}
	}
}

// enter presses Tab until what has a text is reached, and then Enter.
func (p *tab) enter(text string) {
	p.t.Helper()
	p.sees(text)
	for range 60 {
		if p.press("Tab", 9); p.eval(fmt.Sprintf("document.activeElement.innerText === %q", text)) == true {
			p.press("Enter", 13)
			return
		}
	}
	p.t.Fatalf("Tab does not lead to %q", text)
}

// TestKeyboard: a run is opened, a parameter and an odd chain are chosen, and a question is asked and declined, without a mouse.
func TestKeyboard(t *testing.T) {
	p := start(t).open(t, play(t, &stage{chains: 5, parameters: 3, name: "theta"}).URL()+"/", 1200, false)
	p.enter("theta")
	p.enter("Stop")
	p.sees("Stop this run?")
	p.press("Escape", 27)
	p.until(patience, `!document.querySelector('dialog[open]')`)
	p.enter("theta2")
	p.until(patience, `document.querySelector('tr.chosen').innerText.includes('theta2')`)
	p.enter("Chain 1")
	p.sees("possibly in a separate mode")
}

// largeModel needs several gigabytes for its covariance matrix.
const largeModel = `transformed data { int N = 8000; array[N] real x = linspaced_array(N, 0, 10); }
parameters { real<lower=0> rho; vector[N] z; }
model { rho ~ inv_gamma(5, 5); z ~ std_normal(); cholesky_decompose(add_diag(gp_exp_quad_cov(x, 1.0, rho), 1e-6)) * z ~ std_normal(); }`

// TestPictures writes screenshots of a cluster's dashboard, to be looked at. docs/pictures/page.png and page-phone.png are
// cut from those named run.
func TestPictures(t *testing.T) {
	if *pictures == "" {
		return
	}
	b, c := start(t), newCluster(t, 2)
	c.must("certs", c.certs, "--user", "ann")
	ann := filepath.Join(c.certs, "ann")
	id := c.must("submit", "eight-schools-centred", "--kernel", "nuts", "--certs", ann, "--seed", "1", "--draws", "1000000", "--name", "schools", "--stop-ess", "4000")
	for _, width := range widths {
		p := b.open(t, c.must("page", "--link"), width, width < 500)
		p.click("tbody a", "schools")
		p.until(3*patience, `document.querySelectorAll('.picture svg').length === 4 && parseFloat(`+tile("Smallest ESS")+`) > 700`)
		p.snapshot("run", width)
		p.click("nav a", "Workers")
		p.sees("leapfrog steps per second")
		p.snapshot("workers", width)
		p.close()
	}
	c.must("stop", id)
	if err := os.WriteFile(filepath.Join(c.home, "large.stan"), []byte(largeModel), 0o644); err != nil {
		t.Fatal(err)
	}
	c.must("submit", "large.stan", "--seed", "1")
	p := b.open(t, c.must("page", "--link"), 1440, false)
	p.click("tbody a", "large")
	p.until(3*patience, `document.querySelector('.headline .badge.failed')`)
	p.sees("it lacks memory")
	p.snapshot("memory", 1440)
	p.click("nav a", "Runs")
	p.sees("schools")
	p.snapshot("runs", 1440)
}
