package cli

import (
	"bytes"
	"context"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/view/report"
)

// TestPDF: a browser prints the page, and what is folded on it.
func TestPDF(t *testing.T) {
	if browser() == "" {
		t.Skip("skipped: no Chromium")
	}
	c := &command{Program: &Program{Name: "drey"}, Streams: Streams{Out: io.Discard, Err: io.Discard}}
	defer func() { _ = c.clear() }()
	to := filepath.Join(t.TempDir(), "page.pdf")
	for _, n := range []int{1, 200} {
		d := report.Document{Title: "A page", Open: true, Parts: []report.Part{{Heading: "Part", Blocks: []report.Block{{Fold: "more", Folded: []report.Block{{Code: strings.Repeat("line\n", n)}}}}}}}
		if err := c.writePDF(context.Background(), to, d.HTML()); err != nil {
			t.Fatal(err)
		}
		text, err := os.ReadFile(to)
		if pages := bytes.Count(text, []byte("/Type /Page\n")); err != nil || !bytes.HasPrefix(text, []byte("%PDF-")) || (pages > 1) != (n > 1) {
			t.Errorf("%d lines are on %d pages of %d bytes, %v", n, pages, len(text), err)
		}
	}
}

func TestPDFWithoutBrowser(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("skipped: elsewhere browsers have places of their own")
	}
	t.Setenv("PATH", t.TempDir())
	c := &command{}
	if err := c.writePDF(context.Background(), "a.pdf", ""); err == nil || !strings.Contains(err.Error(), "drey needs Chrome, Chromium or Edge") {
		t.Error(err)
	}
}
