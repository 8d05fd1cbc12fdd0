package report

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
)

// TestPDF: a browser prints the page, including its collapsed blocks.
func TestPDF(t *testing.T) {
	if findBrowser() == "" {
		t.Skip("skipped: no Chromium")
	}
	to := filepath.Join(t.TempDir(), "page.pdf")
	for _, n := range []int{1, 200} {
		d := Document{Title: "A page", Expanded: true, Sections: []Section{{Heading: "Part", Blocks: []Block{{Summary: "more", Details: []Block{{Code: strings.Repeat("line\n", n)}}}}}}}
		if err := writePDF(context.Background(), to, d.HTML(), t.TempDir()); err != nil {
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
		t.Skip("skipped: other systems have browsers outside PATH")
	}
	t.Setenv("PATH", t.TempDir())
	if err := writePDF(context.Background(), "a.pdf", "", t.TempDir()); err == nil || !strings.Contains(err.Error(), "drey needs Chrome, Chromium or Edge") {
		t.Error(err)
	}
}
