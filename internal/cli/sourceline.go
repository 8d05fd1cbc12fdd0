package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// sourceLine returns "line 63: " and that line of source, for a message about an expression of a Go model. The line
// shows which site the expression belongs to, which drey cannot know yet. It returns "" if the message names a site or
// has no position, or if the source is unavailable.
func sourceLine(message string) string {
	i := strings.LastIndex(message, "(at ")
	if i < 0 || !strings.HasSuffix(message, ")") || strings.Contains(message, ": site \"") || strings.Contains(message, ": plate \"") {
		return ""
	}
	at := message[i+len("(at ") : len(message)-1]
	colon := strings.LastIndex(at, ":")
	if colon < 0 || !filepath.IsAbs(at[:colon]) || filepath.Ext(at[:colon]) != ".go" {
		return ""
	}
	n, err := strconv.Atoi(at[colon+1:])
	if err != nil {
		return ""
	}
	text, err := os.ReadFile(at[:colon])
	if err != nil {
		return ""
	}
	lines := strings.Split(string(text), "\n")
	if n < 1 || n > len(lines) {
		return ""
	}
	return fmt.Sprintf("line %d: %s", n, strings.TrimSpace(lines[n-1]))
}
