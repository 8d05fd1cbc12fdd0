package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/drey-sampler/drey/internal/frontend/golang/tracer"
)

// sourceLine returns "line 63: " and that line for an error in an expression of a model. The line shows which site
// the expression belongs to, which drey cannot know yet. It returns "" for other errors, and if the source is not here.
func sourceLine(err error) string {
	at := tracer.PositionOf(err)
	if at == nil || !filepath.IsAbs(at.File) || filepath.Ext(at.File) != ".go" {
		return ""
	}
	text, err := os.ReadFile(at.File)
	if err != nil {
		return ""
	}
	lines := strings.Split(string(text), "\n")
	if at.Line < 1 || at.Line > len(lines) {
		return ""
	}
	return fmt.Sprintf("line %d: %s", at.Line, strings.TrimSpace(lines[at.Line-1]))
}
