package webhook

import (
	"strings"
	"testing"
)

// ntfy shows the body as it is, so it must not get JSON.
func TestPlainText(t *testing.T) {
	if body, kind, err := encode("ntfy.example.org", "done"); string(body) != "done" || !strings.HasPrefix(kind, "text/plain") || err != nil {
		t.Errorf("%s as %s, %v", body, kind, err)
	}
}
