package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"time"

	"github.com/drey-sampler/drey/internal/analysis/export"
)

// browsers print pages as PDF without a window: Chrome and those that are made from it.
var browsers = []string{"chromium", "chromium-browser", "google-chrome", "google-chrome-stable", "chrome", "microsoft-edge", "msedge", "brave-browser"}

// browser returns the path of one; "" where none is installed.
func browser() string {
	for _, name := range browsers {
		if path, err := exec.LookPath(name); err == nil {
			return path
		}
	}
	places := map[string][]string{
		"darwin":  {"/Applications/Google Chrome.app/Contents/MacOS/Google Chrome", "/Applications/Chromium.app/Contents/MacOS/Chromium", "/Applications/Microsoft Edge.app/Contents/MacOS/Microsoft Edge"},
		"windows": {filepath.Join(os.Getenv("ProgramFiles"), `Google\Chrome\Application\chrome.exe`), filepath.Join(os.Getenv("ProgramFiles(x86)"), `Microsoft\Edge\Application\msedge.exe`)},
	}
	for _, path := range places[runtime.GOOS] {
		if _, err := os.Stat(path); err == nil {
			return path
		}
	}
	return ""
}

// mostPrinting is how long a browser may take for a page.
const mostPrinting = 2 * time.Minute

// writePDF has a browser print a page that has no scripts and asks nobody for anything.
func (c *command) writePDF(ctx context.Context, to, page string) error {
	path := browser()
	if path == "" {
		return usage("--to %s: drey needs Chrome, Chromium or Edge to write a PDF, and finds none here: write .html, and print it in a browser", to)
	}
	dir, remove, err := c.scratch.directory("drey-pdf-")
	if err != nil {
		return fmt.Errorf("a directory for the browser: %w", err)
	}
	html, pdf := filepath.Join(dir, "report.html"), filepath.Join(dir, "report.pdf")
	if err := os.WriteFile(html, []byte(page), 0o600); err != nil {
		return errors.Join(err, remove())
	}
	ctx, cancel := context.WithTimeout(ctx, mostPrinting)
	defer cancel()
	args := []string{"--headless", "--disable-gpu", "--no-first-run", "--disable-extensions", "--disable-background-networking", "--disable-sync", "--no-pdf-header-footer",
		"--user-data-dir=" + filepath.Join(dir, "profile"), "--print-to-pdf=" + pdf}
	if os.Geteuid() == 0 { // as which Chrome has no sandbox, in containers say
		args = append(args, "--no-sandbox")
	}
	cmd := exec.CommandContext(ctx, path, append(args, (&url.URL{Scheme: "file", Path: filepath.ToSlash(html)}).String())...)
	told, err := cmd.CombinedOutput()
	file, openErr := os.Open(pdf)
	if openErr != nil {
		return errors.Join(fmt.Errorf("%s wrote no PDF (%w): write .html, and print it in a browser\n%.500s", path, errors.Join(err, ctx.Err()), told), remove())
	}
	err = export.WriteFile(to, func(w io.Writer) error { _, err := io.Copy(w, file); return err })
	return errors.Join(err, file.Close(), remove())
}
