//go:build unix

package browser

import (
	"flag"
	"fmt"
	"path/filepath"
	"testing"
	"time"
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

// TestPictures writes those of a cluster's page, to be looked at.
func TestPictures(t *testing.T) {
	if *pictures == "" {
		return
	}
	b, c := start(t), newCluster(t, 3)
	c.must("submit", "radon", "--seed", "1")
	c.must("submit", "eight-schools-centred", "--seed", "1", "--chains", "12", "--draws", "10000000", "--name", "schools", "--stop-ess", "20000")
	for _, width := range []int{1440, 1024, 390} {
		p := b.open(t, c.must("page", "--link"), width, width == 390)
		p.sees("schools")
		p.picture(filepath.Join(*pictures, fmt.Sprintf("runs-%d.png", width)))
		p.click("tbody a", "schools")
		p.until(patience, `document.querySelectorAll('.picture svg').length === 4`)
		time.Sleep(4 * time.Second) // curves grow
		p.picture(filepath.Join(*pictures, fmt.Sprintf("run-%d.png", width)))
		p.click("nav a", "Workers")
		p.sees("busy")
		p.picture(filepath.Join(*pictures, fmt.Sprintf("workers-%d.png", width)))
		p.close()
	}
}

// TestManualPictures writes the screenshots from which docs/pictures/page.png and page-phone.png are cut.
func TestManualPictures(t *testing.T) {
	if *pictures == "" {
		return
	}
	for _, width := range widths {
		p, run := watch(t, width, width < 500, "run", "eight-schools-centred", "--chains", "8", "--draws", "8000", "--thin", "10", "--stop-ess", "20000")
		p.until(3*patience, `document.querySelectorAll('.picture svg').length === 4`)
		p.until(3*patience, `document.querySelector('.bar.wide').ariaValueNow >= 30`)
		p.snapshot("manual", width)
		p.close()
		run.kill()
	}
}
