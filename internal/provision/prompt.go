package provision

import (
	"context"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/system/memo"
)

type promptKey struct{}

// WithPrompts returns a context under which show receives what kubectl's credential plugins print, such as the code of
// a device login, line by line while kubectl waits.
func WithPrompts(ctx context.Context, show func(line string)) context.Context {
	return context.WithValue(ctx, promptKey{}, show)
}

// kubectlOwn matches kubectl's log lines, warnings and errors. drey reports the error itself.
var kubectlOwn = memo.Regexp(`^([IWEF]\d{4} \d\d:|error: |Error from server|Warning: |No resources found|` +
	`Unable to connect to the server|The connection to the server)`)

// promptDelay is how long an unfinished line waits for its end before it is shown as a prompt.
const promptDelay = 200 * time.Millisecond

// promptWriter is kubectl's standard error. It keeps all of it, and passes on the lines of credential plugins.
type promptWriter struct {
	mu      sync.Mutex   // guards the fields below
	show    func(string) // nil if nobody listens
	all     strings.Builder
	pending string          // an unfinished line
	shown   map[string]bool // kubectl calls a failing plugin several times
}

func newPromptWriter(ctx context.Context) *promptWriter {
	show, _ := ctx.Value(promptKey{}).(func(string))
	return &promptWriter{show: show, shown: map[string]bool{}}
}

func (w *promptWriter) Write(p []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.all.Write(p)
	lines := strings.Split(w.pending+string(p), "\n")
	for _, line := range lines[:len(lines)-1] {
		w.pass(line)
	}
	if w.pending = lines[len(lines)-1]; w.pending != "" {
		time.AfterFunc(promptDelay, w.flush)
	}
	return len(p), nil
}

func (w *promptWriter) flush() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.pass(w.pending)
	w.pending = ""
}

func (w *promptWriter) pass(line string) {
	if line = strings.TrimSpace(line); w.show != nil && line != "" && !w.shown[line] && !kubectlOwn().MatchString(line) {
		w.shown[line] = true
		w.show(line)
	}
}

// prompted reports whether anything was shown, in which case the user may be logging in.
func (w *promptWriter) prompted() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return len(w.shown) > 0
}

// finish stops passing lines on, and returns all that was written.
func (w *promptWriter) finish() string {
	w.flush()
	w.mu.Lock()
	defer w.mu.Unlock()
	w.show = nil
	return w.all.String()
}

// stdinIsTerminal reports whether standard input is a character device, from which a plugin may read a password.
func stdinIsTerminal() bool {
	info, err := os.Stdin.Stat()
	return err == nil && info.Mode()&os.ModeCharDevice != 0
}
