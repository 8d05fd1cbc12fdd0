package progress_test

import (
	"strings"
	"testing"
	"time"

	"github.com/drey-sampler/drey/internal/view/progress"
)

// TestStage checks that a terminal shows a stage's elapsed time and then clears it, and that a log mentions a stage
// once if it is slow.
func TestStage(t *testing.T) {
	var screen, log strings.Builder
	live, lines := progress.NewLive(&screen, func() (int, int) { return 20, 10 }), progress.NewLines(&log)
	for _, s := range []struct {
		text string
		took time.Duration
	}{{"compiling", time.Second}, {"compiling\na hint that is too long", 5 * time.Second}, {"compiling\na hint that is too long", 6 * time.Second}, {"", 0}} {
		live.Stage(s.text, s.took)
		lines.Stage(s.text, s.took)
	}
	want := "\rcompiling: 1.00 s\x1b[K\n\x1b[J" + "\x1b[1A\rcompiling: 5.00 s\x1b[K\n\ra hint that is too…\x1b[K\n\x1b[J" +
		"\x1b[2A\rcompiling: 6.00 s\x1b[K\n\ra hint that is too…\x1b[K\n\x1b[J" + "\x1b[2A\x1b[J"
	if got := screen.String(); got != want {
		t.Errorf("the screen got %q, want %q", got, want)
	}
	if got, want := log.String(), "compiling\na hint that is too long\n"; got != want {
		t.Errorf("the log got %q, want %q", got, want)
	}
}

// TestLongStage checks that a log reports an announced stage at once, and periodically that it is still running.
func TestLongStage(t *testing.T) {
	var log strings.Builder
	lines := progress.NewLines(&log)
	for took := range 60 {
		hint := "a hint"
		if took > 30 {
			hint = "40 % done"
		}
		lines.Stage("compiling\n"+hint, time.Duration(took)*time.Second)
	}
	if got, want := log.String(), "compiling\na hint\ncompiling: 20.0 s\ncompiling: 40.0 s, 40 % done\n"; got != want {
		t.Errorf("the log got %q, want %q", got, want)
	}
}

// TestNote checks that a note stays on screen, above the redrawn lines.
func TestNote(t *testing.T) {
	var screen strings.Builder
	live := progress.NewLive(&screen, func() (int, int) { return 80, 10 })
	live.Stage("checking", time.Second)
	live.Note("a note")
	live.Stage("checking", 2*time.Second)
	if got, want := screen.String(), "\rchecking: 1.00 s\x1b[K\n\x1b[J\x1b[1A\ra note\x1b[K\n\x1b[J\rchecking: 2.00 s\x1b[K\n\x1b[J"; got != want {
		t.Errorf("the screen got %q, want %q", got, want)
	}
	screen.Reset()
	live.Note(strings.TrimSpace(strings.Repeat("long note ", 9)))
	if got := screen.String(); !strings.Contains(got, " long\x1b[K\n\r    note long note\x1b[K\n") {
		t.Errorf("the screen got %q, want two lines that fit", got)
	}
}
