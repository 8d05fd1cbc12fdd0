//go:build unix

package browser

import (
	"context"
	"fmt"
	"log/slog"
	"math"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"
	"unicode"

	"github.com/drey-sampler/drey/internal/dashboard"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// widths are those of a desktop and a phone.
var widths = []int{1440, 390}

// snapshot writes a screenshot if -pictures names a directory.
func (p *tab) snapshot(name string, width int) {
	p.t.Helper()
	if *pictures != "" {
		p.picture(filepath.Join(*pictures, fmt.Sprintf("%s-%d.png", name, width)))
		p.eval(`for (const c of document.querySelectorAll('canvas')) c.labels = []`) // a screenshot briefly shrinks the window
	}
}

// expect reports an error unless an expression has the wanted value.
func (p *tab) expect(expression string, want any) {
	p.t.Helper()
	if got := p.eval(expression); got != want {
		p.t.Errorf("%s is %v, want %v", expression, got, want)
	}
}

// Expressions about a run's page.
const (
	visibleCards = `[...document.querySelectorAll('.grid > *')].filter((e) => !e.hidden).map((e) => e.ariaLabel).join(', ')`
	plotsLoaded  = `document.querySelector('.picture svg') && [...document.querySelectorAll('.picture')].every((e) => !e.offsetParent || e.firstChild)`
	// smallestText is the size on the screen of the smallest text, in pixels.
	smallestText = `Math.min(...[...document.querySelectorAll('main *')]
		.filter((e) => e.checkVisibility() && [...e.childNodes].some((n) => n.nodeType === Node.TEXT_NODE && n.data.trim()))
		.map((e) => parseFloat(getComputedStyle(e).fontSize) * (e.getScreenCTM ? e.getScreenCTM().a : 1)))`
)

// tile returns the expression for the number on a tile.
func tile(name string) string {
	return fmt.Sprintf(`[...document.querySelectorAll('.figures dt')].find((e) => e.innerText === %q).nextSibling.innerText`, name)
}

// legendValue returns the expression for the last value of a line in a card's chart.
func legendValue(card, line string) string {
	return fmt.Sprintf(`[...document.querySelectorAll('[aria-label^=%q] .legend .name')].find((e) => e.innerText === %q).nextSibling.innerText`, card, line)
}

// recordLabels makes the tab keep the texts that are drawn on each canvas from now on, with whether they fit into it.
func (p *tab) recordLabels() {
	p.eval(`{
		const proto = CanvasRenderingContext2D.prototype, fillText = proto.fillText;
		proto.fillText = function (text, x, y) {
			const m = this.measureText(text), left = x - m.actualBoundingBoxLeft, right = x + m.actualBoundingBoxRight;
			const fits = left >= 0 && right <= this.canvas.width && y - m.actualBoundingBoxAscent >= 0 && y + m.actualBoundingBoxDescent <= this.canvas.height;
			(this.canvas.labels ??= []).push({text, fits, size: parseFloat(this.font), align: this.textAlign});
			fillText.call(this, text, x, y);
		};
	}`)
}

const canvasLabels = `[...document.querySelectorAll('canvas')].flatMap((c) => c.labels || [])`

// checkLegible checks that no label is clipped or tiny, and that the page does not scroll sideways.
func (p *tab) checkLegible(width int) {
	p.t.Helper()
	least := 11.9
	if width < 500 {
		least = 12.9
	}
	if size, _ := p.eval(smallestText).(float64); size < least {
		p.t.Errorf("at a width of %d the smallest text has %.1f pixels", width, size)
	}
	p.expect(fmt.Sprintf(`%s.filter((l) => !l.fits || l.size < %v).map((l) => l.text).join()`, canvasLabels, least), "")
	p.expect(fmt.Sprintf(`document.documentElement.scrollWidth <= %d`, width), true)
}

// storedRuns returns a folder with a run that has converged, one that has not, and a variational fit.
func storedRuns(t *testing.T) (folder string) {
	t.Helper()
	folder = t.TempDir()
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	modes := filepath.Join(t.TempDir(), "modes.stan")
	const program = `parameters { real mu; real level; }
model { target += log_sum_exp(normal_lpdf(mu | -1, 0.1), normal_lpdf(mu | 1, 0.1)); level ~ normal(123456, 0.1); }`
	if err := os.WriteFile(modes, []byte(program), 0o644); err != nil {
		t.Fatal(err)
	}
	for name, args := range map[string][]string{
		"good":  {"run", "linear-regression"},
		"modes": {"run", modes, "--chains", "12", "--draws", "300"},
		"fit":   {"fit", "eight-schools"},
	} {
		if out, err := drey(t, folder, append(args, "--seed", "1", "--quiet", "--out", name)...).CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", name, err, out)
		}
	}
	return folder
}

// serve serves the dashboard of a source, and returns its address.
func serve(t *testing.T, source dashboard.Source) string {
	t.Helper()
	s, err := dashboard.Serve(dashboard.Config{Listen: "127.0.0.1:0", Source: source, Place: "a test", Log: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Close() })
	return s.URL() + "/"
}

// TestStoredRuns checks the list and the pages of real runs, against drey ls.
func TestStoredRuns(t *testing.T) {
	b := start(t)
	folder := storedRuns(t)
	listed, err := drey(t, folder, "ls", "modes").Output()
	_, after, found := strings.Cut(string(listed), "done, not converged")
	if err != nil || !found {
		t.Fatalf("drey ls: %v\n%s", err, listed)
	}
	figures := strings.Fields(strings.TrimLeftFunc(after, func(r rune) bool { return !unicode.IsDigit(r) })) // after the problem
	rhat, ess := figures[0], figures[1]
	source := dashboard.NewFolder(folder)
	defer source.Close()
	address := serve(t, source)
	for _, width := range widths {
		p := b.open(t, address, width, width < 500)
		p.sees("not converged: ")
		p.sees("approximate")
		p.until(patience, `document.querySelector('.badge.good')`)
		p.expect(`[...document.querySelectorAll('tr:has(.badge.good) a')].map((e) => e.innerText).join()`, "good")
		p.expect(`document.querySelector('tr:has(.badge.bad) td.bad').innerText`, rhat)
		p.checkLegible(width)
		p.snapshot("list", width)
		p.recordLabels()

		p.click("tbody a", "modes")
		checkUnconverged(p, rhat, ess)
		p.checkLegible(width)
		p.snapshot("unconverged", width)
		p.click("button", "level") // its ticks need seven digits
		p.until(patience, canvasLabels+`.some((l) => /^12345\d\.\d/.test(l.text))`)
		p.expect(`document.querySelector('tr.chosen td').innerText.startsWith('12345')`, true)
		p.expect(`document.querySelector('.beside select').value`, "mu")
		p.checkLegible(width)

		p.click("nav a", "Runs")
		p.click("tbody a", "fit")
		p.sees("ELBO")
		p.until(patience, plotsLoaded)
		p.expect(visibleCards, "Loss, Parameters, Pairs, Density")
		p.expect(tile("Loss")+" === "+legendValue("Loss", "loss"), true)
		p.expect(`/R-hat|ESS|Energy/.test(document.querySelector('main').innerText)`, false)
		p.checkLegible(width)
		p.snapshot("fit", width)
		p.quiet(hostOf(t, address))
		p.close()
	}
}

// checkUnconverged checks the page of the run whose 12 chains are in two modes.
func checkUnconverged(p *tab, rhat, ess string) {
	p.t.Helper()
	p.sees("Bulk ESS, as in the summary")
	p.until(patience, plotsLoaded)
	p.expect(`document.querySelector('.headline .verdict.bad').innerText.includes('high R-hat')`, true)
	p.expect(`document.querySelector('.reasons').innerText.includes('High R-hat: the R-hat of mu is `+rhat+`')`, true)
	p.expect(tile("Largest R-hat"), rhat)
	p.expect(legendValue("R-hat", "largest"), rhat)
	p.expect(tile("Smallest ESS"), ess)
	p.expect(`document.querySelector('.parameters tbody tr').cells[3].innerText`, ess)
	p.expect(legendValue("Effective", "smallest"), ess)
	p.expect(`(() => { // the R-hat axis has even steps, the first at most one step above 1
		const ticks = [...new Set(document.querySelector('[aria-label="R-hat"] canvas').labels.filter((l) => l.align === 'right').map((l) => +l.text))].filter(isFinite);
		const step = ticks[1] - ticks[0];
		return ticks.length > 2 && ticks[0] >= 1 && ticks[0] <= 1 + step && ticks.every((y, i) => Math.abs(y - ticks[0] - i * step) < 1e-9);
	})()`, true)
	const inTrace = `[...document.querySelectorAll('[aria-label="Draws"] .legend li')]
		.map((e) => e.querySelector('.name').innerText.slice('chain '.length) + ' ' + getComputedStyle(e.querySelector('i')).borderTopColor)`
	const inRanks = `[...document.querySelectorAll('[aria-label="Draws"] svg text')].filter((e) => /^\d+$/.test(e.textContent))
		.map((e) => e.textContent + ' ' + getComputedStyle(e).fill)`
	p.expect(`new Set(`+inTrace+`.map((key) => key.replace(/^\d+/, ''))).size`, 8.0)
	p.expect(`new Set([...`+inTrace+`, ...`+inRanks+`]).size`, 8.0)
	p.expect(`[...document.querySelectorAll('svg')].some((e) => e.textContent.includes('E-BFMI'))`, false) // Chains has the run's
	p.expect(`document.querySelector('.chains .legend').innerText.includes('a chain')`, true)
}

// warmingRun is a cluster with one run, whose second worker is silent. It is in warmup until sampling is set.
type warmingRun struct {
	stage
	mu       sync.Mutex // guards the field below
	sampling bool
}

func (w *warmingRun) Detail(ctx context.Context, id transport.RunID) (*dashboard.RunDetail, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.sampling {
		return w.stage.Detail(ctx, id)
	}
	nan := math.NaN()
	s := &transport.RunStatus{
		Run: id, Name: "radon", State: transport.Warming, Window: 1, Windows: 4, Transitions: 1000, Target: 8000, Seconds: 12,
		ESSRate: nan, SecondsLeft: nan, NestedRHat: nan,
		Leases: []transport.LeaseStatus{{Worker: "worker-a", Committed: 3}, {Lease: transport.LeaseRef{Pack: 1}, Worker: "worker-b", Committed: 1, Behind: 2}},
	}
	return &dashboard.RunDetail{
		Status: s, By: "ann", Chains: 8, Width: 4, Part: 0.3, History: new(dashboard.History), Schedule: []transport.Step{{Draws: 100}, {Draws: 150}, {Draws: 250}, {Draws: 500}},
		Workers: []dashboard.Worker{{Name: "worker-a", Host: "node-1", Packs: 1}, {Name: "worker-b", Host: "node-2", Packs: 1, Silent: 9}},
		Events:  []dashboard.Event{{At: time.Now().UnixMilli(), Text: "run submitted", Detail: "by ann", Sentence: "The run was submitted by ann."}},
	}, nil
}

func (*warmingRun) Draws(transport.RunID) (*store.Reader, error) {
	return nil, transport.Errorf(transport.NotFound, "page", "no draws")
}

// TestWarmup checks that a run in warmup shows its progress and its troubled worker instead of empty cards, until it has
// draws.
func TestWarmup(t *testing.T) {
	b := start(t)
	for _, width := range widths {
		source := &warmingRun{stage: stage{chains: 8, parameters: 3, name: "theta"}}
		p := b.open(t, serve(t, source)+"#/run/run", width, false)
		p.sees("30 % of warmup (at most 1,000 transitions per chain) · 12 s · by ann")
		p.sees("Worker worker-b on node-2: no heartbeat for 9 s")
		p.sees("The run was submitted by ann.")
		p.expect(visibleCards, "Warmup, Workers")
		p.expect(`document.querySelector('.headline .verdict.unchecked').innerText`, "not checked yet")
		p.expect(`[...document.querySelectorAll('.warming .bar')].map((e) => e.ariaLabel + ' ' + e.ariaValueNow).join()`, "Chains 0–3 50,Chains 4–7 10")
		p.checkLegible(width)
		p.snapshot("warmup", width)
		if width != widths[0] {
			continue
		}
		source.mu.Lock()
		source.sampling = true
		source.mu.Unlock()
		p.until(patience, visibleCards+`.startsWith('R-hat, Effective')`)
		p.until(patience, `document.querySelectorAll('.chains .legend li').length === 8`) // seven workers, and an outlier
		p.close()
	}
}

// watch starts a local command with a dashboard, and opens its run's page.
func watch(t *testing.T, width int, dark bool, args ...string) (*tab, *process) {
	t.Helper()
	b := start(t)
	run := begin(t, drey(t, t.TempDir(), append(args, "--seed", "1", "--out", "runs/schools", "--page=127.0.0.1:0")...))
	p := b.open(t, run.line(t, "dashboard: "), width, dark)
	p.click("tbody a", "schools")
	return p, run
}

// TestStopRule checks that a run's page says what it is, and counts towards its stopping rule.
func TestStopRule(t *testing.T) {
	p, _ := watch(t, 390, false, "run", "eight-schools", "--chains", "2", "--thin", "100", "--draws", "40000000", "--stop-ess", "1000000")
	p.sees("draws until the stopping rule is met")
	p.sees("eight-schools, with 10 parameters")
	p.expect(`[...document.querySelectorAll('.facts dt')].map((e) => e.innerText).join()`, "Model,Data,Plan,ID")
	p.checkLegible(390)
}

// TestLocalProgress checks the pages of a fit and of a warmup while drey runs them. Neither ends by itself.
func TestLocalProgress(t *testing.T) {
	p, run := watch(t, 1440, false, "fit", "eight-schools", "--steps", "1000000000")
	p.until(patience, `document.querySelector('[aria-label="Loss"] canvas') && `+tile("Loss")+" === "+legendValue("Loss", "loss"))
	p.expect(`document.querySelector('.headline .badge').innerText`, "fitting")
	p.expect(visibleCards, "Loss")
	p.snapshot("fitting", 1440)
	p.close()
	run.kill()

	p, _ = watch(t, 390, false, "run", "eight-schools", "--chains", "2", "--warmup", "100000000")
	p.sees("step size")
	p.expect(visibleCards, "Warmup")
	p.snapshot("local-warmup", 390)
}
