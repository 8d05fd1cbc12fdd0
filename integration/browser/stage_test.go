//go:build unix

package browser

import (
	"context"
	"fmt"
	"log/slog"
	"math"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/drey-sampler/drey/internal/dashboard"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/verdict"
	"github.com/drey-sampler/drey/pkg/transport"
)

// stage is a cluster that is only played: one run, of any size and with any names.
type stage struct {
	chains, parameters int
	name               string
	history            dashboard.History
	asked              atomic.Int64 // how often the page asked for the run
}

func (s *stage) verdict() verdict.Verdict {
	reasons := []verdict.Reason{{Kind: verdict.Modes, Text: s.name + " has another"}}
	return verdict.Verdict{Reasons: reasons, Pending: s.name, Draws: 1, Figures: &verdict.Figures{RHat: 1.03, ESSBulk: 300}}
}

func (s *stage) Overview(context.Context) (*dashboard.Overview, error) {
	w := dashboard.Worker{Name: transport.PartyID(s.name), Host: s.name, Node: s.name + " node", Silent: 9, Packs: 2}
	r := dashboard.Run{ID: "run", Name: s.name, Model: s.name, State: "sampling", Chains: uint32(s.chains), Committed: 1, Target: 10}
	r.Assessment = dashboard.Assess(s.verdict())
	return &dashboard.Overview{Runs: []dashboard.Run{r}, Workers: []dashboard.Worker{w}}, nil
}

func (s *stage) Detail(_ context.Context, id transport.RunID) (*dashboard.RunDetail, error) {
	n := s.asked.Add(1)
	out := &transport.RunStatus{
		Run: id, Name: s.name, State: transport.Sampling, Notice: s.name, Committed: uint64(n) * uint64(s.chains), Target: uint64(s.chains) * 1000,
		Seconds: float64(n), Sampling: float64(n), ESSRate: 1, SecondsLeft: 1, NestedRHat: 1.1, Divergences: 1,
		Places: []transport.DivergencePlace{{Name: s.name, Count: 9, Low: 9}}, Suspects: []uint32{1}, Verdict: s.verdict().Encode(),
	}
	for i := range s.parameters {
		wave := math.Sin(float64(i) + float64(n))
		out.Parameters = append(out.Parameters, transport.ParameterStatus{Name: fmt.Sprint(s.name, i), Mean: wave, SD: 1, ESS: 400 + 100*wave, RHat: 1.02 + 0.01*wave, NestedRHat: 1.1})
	}
	for i := range s.chains {
		wave := math.Sin(float64(i) + float64(n))
		out.Chains = append(out.Chains, transport.ChainStatus{Chain: uint32(i), Worker: s.name + fmt.Sprint(i%7), StepSize: 0.1, Acceptance: 0.8 + 0.1*wave, EBFMI: 1 + 0.1*wave, Leapfrogs: uint64(1000 + 100*wave)})
	}
	s.history.Record(out, s.chains)
	events := []dashboard.Event{{At: n, Text: s.name, Detail: s.name, Party: transport.PartyID(s.name)}}
	return &dashboard.RunDetail{
		Status: out, Chains: s.chains, Part: 0.5, Actions: []string{dashboard.Stop}, History: &s.history, Events: events, Advice: []string{s.name},
		About: dashboard.About{Model: s.name + " model", Data: s.name + " data", Plan: s.name + " plan"},
	}, nil
}

func (s *stage) Draws(transport.RunID) (*store.Reader, error) {
	return nil, transport.Errorf(transport.Unavailable, "page", "%s", s.name)
}

func (s *stage) Apply(context.Context, transport.RunID, dashboard.Action) error {
	return transport.Errorf(transport.Invalid, "page", "%s", s.name)
}

// play serves the page of a stage.
func play(t *testing.T, s *stage) *dashboard.Server {
	t.Helper()
	out, err := dashboard.Serve(dashboard.Config{Listen: "127.0.0.1:0", Source: s, Place: s.name, Log: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = out.Close() })
	return out
}

// TestNamesAreText: whatever names, notices and errors are, they are text, in every view.
func TestNamesAreText(t *testing.T) {
	const name = `<img src=x onerror="window.hit=1"><script>window.hit=1</script>"'&amp;`
	s := &stage{chains: 5, parameters: 3, name: name}
	server := play(t, s)
	p := start(t).open(t, server.URL()+"/", 1200, false)
	p.sees(name)
	p.click("nav a", "Workers")
	p.sees(name + " needs attention")
	p.sees(name + " node")
	p.click("nav a", "Runs")
	p.click("tbody a", name)
	p.sees("Parameters")
	p.sees(name + "2")
	for _, fact := range []string{" model", " data", " plan", " has another"} {
		p.sees(name + fact)
	}
	p.click(".headline button", "Stop")
	p.click("dialog button", "Stop")
	p.sees("The request failed")
	p.click("dialog button", "Close")
	p.click(".odd button", "Chain 1")
	p.sees("possibly in a separate mode")
	if p.eval("window.hit === undefined && document.querySelectorAll('main img, main script').length === 0") != true {
		t.Error("a name was read as HTML")
	}
}

// TestManyChains: the page of 10,000 chains and 500 parameters goes on. It logs what an update takes: people see no jerk below 50 ms.
func TestManyChains(t *testing.T) {
	s := &stage{chains: 10_000, parameters: 500, name: "theta"}
	server := play(t, s)
	p := start(t).open(t, server.URL()+"/#/run/run", 1440, false)
	p.sees("theta")
	spent := func() (seconds float64) {
		text, err := p.b.call(p.session, "Performance.getMetrics", nil)
		if err != nil {
			t.Fatal(err)
		}
		_, rest, _ := strings.Cut(string(text), `"TaskDuration","value":`)
		if _, err := fmt.Sscanf(rest, "%g", &seconds); err != nil {
			t.Fatalf("%v in %s", err, text)
		}
		return seconds
	}
	if _, err := p.b.call(p.session, "Performance.enable", map[string]any{"timeDomain": "threadTicks"}); err != nil {
		t.Fatal(err)
	}
	each := time.Hour // the fastest of some updates: the machine does other things as well
	for range 6 {
		from, began := s.asked.Load(), spent()
		for s.asked.Load() < from+2 {
			time.Sleep(20 * time.Millisecond)
		}
		each = min(each, time.Duration((spent()-began)/2*float64(time.Second)))
	}
	t.Logf("an update takes %v of a core", each)
}

// TestWidths: nothing is cut off or moves sideways, on a phone or a screen.
func TestWidths(t *testing.T) {
	s := &stage{chains: 40, parameters: 12, name: "a_rather_long_name_of_a_parameter"}
	server := play(t, s)
	b := start(t)
	for _, width := range []int{360, 768, 1440} {
		for _, view := range []string{"", "workers", "run/run"} {
			p := b.open(t, server.URL()+"/#/"+view, width, width%2 > 0)
			p.sees(s.name)
			if wide, _ := p.eval("document.documentElement.scrollWidth").(float64); int(wide) > width {
				t.Errorf("%q is %v pixels wide in a window of %d: %v", view, wide, width,
					p.eval(fmt.Sprintf("[...document.querySelectorAll('main *')].filter((e) => e.getBoundingClientRect().right > %d && !e.closest('.scroll,.plot')).map((e) => e.tagName + '.' + e.className).slice(0, 5).join(' ')", width)))
			}
			p.close()
		}
	}
}
