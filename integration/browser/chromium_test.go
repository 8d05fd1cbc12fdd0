//go:build unix

package browser

import (
	"bufio"
	"bytes"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net/url"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/drey-sampler/drey/internal/dev/require"
)

// browserVariable names the browser, where it has another name than those below.
const browserVariable = "DREY_BROWSER"

// patience is how long anything may take, on a machine that does other things as well.
const patience = time.Minute

// chromium is a browser that runs. It reads commands from a pipe, and writes what happens to another (--remote-debugging-pipe).
type chromium struct {
	in  io.Writer
	end func()

	mu      sync.Mutex // guards the fields below
	last    int        // command
	waiting map[int]chan reply
	tabs    map[string]*tab // by session
}

// reply is a message of the browser: an answer, or an event.
type reply struct {
	ID        int
	Result    json.RawMessage
	Error     *struct{ Message string }
	Method    string
	Params    json.RawMessage
	SessionID string
}

// started is the browser of all tests, nil where there is none.
var started = sync.OnceValues(func() (*chromium, error) {
	path := ""
	for _, name := range []string{os.Getenv(browserVariable), "chromium", "chromium-browser", "google-chrome", "chrome"} {
		if found, err := exec.LookPath(name); err == nil && name != "" && path == "" {
			path = found
		}
	}
	if path == "" {
		return nil, nil
	}
	profile, err := os.MkdirTemp("", "drey-chromium-")
	if err != nil {
		return nil, err
	}
	args := []string{
		"--headless", "--remote-debugging-pipe", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking", "--disable-component-update",
		"--disable-sync", "--disable-dev-shm-usage", "--user-data-dir=" + profile,
	}
	if os.Geteuid() == 0 {
		args = append(args, "--no-sandbox")
	}
	commands, in, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	out, events, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	cmd := exec.Command(path, args...)
	cmd.ExtraFiles = []*os.File{commands, events} // 3 and 4
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	_, _ = commands.Close(), events.Close()
	b := &chromium{in: in, waiting: map[int]chan reply{}, tabs: map[string]*tab{}}
	go b.read(out)
	b.end = func() {
		_, _ = b.call("", "Browser.close", nil)
		gone := time.AfterFunc(10*time.Second, func() { _ = cmd.Process.Kill() })
		_ = cmd.Wait()
		gone.Stop()
		_ = os.RemoveAll(profile)
	}
	return b, nil
})

// start returns a browser, or skips the test.
func start(t *testing.T) *chromium {
	t.Helper()
	if !require.Required("browser") {
		t.Skip("skipped: make test-browser runs it")
	}
	b, err := started()
	if err != nil {
		t.Fatal(err)
	}
	if b == nil {
		t.Skip("skipped: no Chromium (" + browserVariable + " names one)")
	}
	return b
}

// read hands on what the browser writes, until it ends.
func (b *chromium) read(out io.Reader) {
	r := bufio.NewReader(out)
	for {
		text, err := r.ReadBytes(0)
		if err != nil {
			return
		}
		var m reply
		if json.Unmarshal(bytes.TrimRight(text, "\x00"), &m) != nil {
			continue
		}
		b.mu.Lock()
		answer, t := b.waiting[m.ID], b.tabs[m.SessionID]
		delete(b.waiting, m.ID)
		b.mu.Unlock()
		if m.ID != 0 && answer != nil {
			answer <- m
		} else if m.Method != "" && t != nil {
			t.note(&m)
		}
	}
}

// call has the browser do something, in a tab or, for "", by itself.
func (b *chromium) call(session, method string, params any) (json.RawMessage, error) {
	if params == nil {
		params = struct{}{}
	}
	answer := make(chan reply, 1)
	b.mu.Lock()
	b.last++
	text, err := json.Marshal(map[string]any{"id": b.last, "method": method, "params": params, "sessionId": session})
	if session == "" {
		text, err = json.Marshal(map[string]any{"id": b.last, "method": method, "params": params})
	}
	b.waiting[b.last] = answer
	if err == nil {
		_, err = b.in.Write(append(text, 0))
	}
	b.mu.Unlock()
	if err != nil {
		return nil, err
	}
	select {
	case m := <-answer:
		if m.Error != nil {
			return nil, fmt.Errorf("%s: %s", method, m.Error.Message)
		}
		return m.Result, nil
	case <-time.After(patience):
		return nil, fmt.Errorf("%s: no answer", method)
	}
}

// tab is a page that is open, for a person who shares nothing with those at other tabs.
type tab struct {
	t       *testing.T
	b       *chromium
	session string
	target  string

	mu      sync.Mutex // guards the fields below
	console []string   // what is in it: errors and whatever else
	hosts   map[string]bool
}

// open opens a page in a window of a width.
func (b *chromium) open(t *testing.T, address string, width int, dark bool) *tab {
	t.Helper()
	ask := func(session, method string, params map[string]any, into any) {
		t.Helper()
		text, err := b.call(session, method, params)
		if err == nil && into != nil {
			err = json.Unmarshal(text, into)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	var person struct{ BrowserContextID string }
	ask("", "Target.createBrowserContext", nil, &person)
	var target struct{ TargetID string }
	ask("", "Target.createTarget", map[string]any{"url": "about:blank", "browserContextId": person.BrowserContextID}, &target)
	var attached struct{ SessionID string }
	ask("", "Target.attachToTarget", map[string]any{"targetId": target.TargetID, "flatten": true}, &attached)
	p := &tab{t: t, b: b, session: attached.SessionID, target: target.TargetID, hosts: map[string]bool{}}
	b.mu.Lock()
	b.tabs[p.session] = p
	b.mu.Unlock()
	for _, part := range []string{"Page", "Runtime", "Network", "Log"} {
		ask(p.session, part+".enable", nil, nil)
	}
	scheme := "light"
	if dark {
		scheme = "dark"
	}
	ask(p.session, "Emulation.setDeviceMetricsOverride", map[string]any{"width": width, "height": 900, "deviceScaleFactor": 1, "mobile": width < 500}, nil)
	ask(p.session, "Emulation.setEmulatedMedia", map[string]any{"features": []map[string]string{{"name": "prefers-color-scheme", "value": scheme}}}, nil)
	ask(p.session, "Page.navigate", map[string]any{"url": address}, nil)
	t.Cleanup(p.close)
	return p
}

// close closes the tab: those that are open take time of the machine.
func (p *tab) close() {
	_, _ = p.b.call("", "Target.closeTarget", map[string]any{"targetId": p.target}) // it may be closed already
}

// note keeps what happens in a tab that tests are about.
func (p *tab) note(m *reply) {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch m.Method {
	case "Runtime.consoleAPICalled", "Runtime.exceptionThrown", "Log.entryAdded":
		p.console = append(p.console, m.Method+" "+string(m.Params))
	case "Network.requestWillBeSent":
		var sent struct{ Request struct{ URL string } }
		if err := json.Unmarshal(m.Params, &sent); err != nil {
			return
		}
		if u, err := url.Parse(sent.Request.URL); err == nil && u.Scheme != "data" {
			p.hosts[u.Host] = true
		}
	}
}

// quiet reports an error if there is anything in the console, or another host than the page's was asked for something.
func (p *tab) quiet(host string) {
	p.t.Helper()
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.console) > 0 {
		p.t.Errorf("in the console:\n%s", strings.Join(p.console, "\n"))
	}
	for h := range p.hosts {
		if h != host {
			p.t.Errorf("the page asks %s", h)
		}
	}
}

// eval returns what an expression of JavaScript is, or resolves to.
func (p *tab) eval(expression string) any {
	p.t.Helper()
	text, err := p.b.call(p.session, "Runtime.evaluate", map[string]any{"expression": expression, "awaitPromise": true, "returnByValue": true})
	var out struct {
		Result           struct{ Value any }
		ExceptionDetails any
	}
	if err == nil {
		err = json.Unmarshal(text, &out)
	}
	if err != nil || out.ExceptionDetails != nil {
		p.t.Fatalf("%s: %v, %v", expression, err, out.ExceptionDetails)
	}
	return out.Result.Value
}

// until waits until an expression is true, for at most some time.
func (p *tab) until(most time.Duration, expression string) {
	p.t.Helper()
	safely := "(() => { try { return !!(" + expression + "); } catch { return false; } })()" // there may be no page yet
	for end := time.Now().Add(most); p.eval(safely) != true; time.Sleep(50 * time.Millisecond) {
		if time.Now().After(end) {
			p.t.Fatalf("after %v it is not so that %s; the page says\n%.3000s", most, expression, p.eval("document.body.innerText"))
		}
	}
}

// sees waits until the page shows a text.
func (p *tab) sees(text string) {
	p.t.Helper()
	p.until(patience, fmt.Sprintf("document.body.innerText.includes(%q)", text))
}

// click clicks the first element of a selector that has a text.
func (p *tab) click(selector, text string) {
	p.t.Helper()
	find := fmt.Sprintf("[...document.querySelectorAll(%q)].find((e) => e.innerText.includes(%q))", selector, text)
	p.until(patience, find)
	p.eval("(" + find + ").click()")
}

// picture writes what the tab shows to a PNG file, the whole page.
func (p *tab) picture(path string) {
	p.t.Helper()
	text, err := p.b.call(p.session, "Page.captureScreenshot", map[string]any{"captureBeyondViewport": true})
	var out struct{ Data string }
	if err == nil {
		err = json.Unmarshal(text, &out)
	}
	if err != nil {
		p.t.Fatal(err)
	}
	raw, err := base64.StdEncoding.DecodeString(out.Data)
	if err == nil {
		err = os.WriteFile(path, raw, 0o644)
	}
	if err != nil {
		p.t.Fatal(err)
	}
}
