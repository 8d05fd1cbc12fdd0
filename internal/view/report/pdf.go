package report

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
	"github.com/drey-sampler/drey/internal/analysis/fitted"
)

// browsers can print to PDF in headless mode: Chromium and its derivatives.
var browsers = []string{"chromium", "chromium-browser", "google-chrome", "google-chrome-stable", "chrome", "microsoft-edge", "msedge", "brave-browser"}

// findBrowser returns the path of a browser, or "" if none is installed.
func findBrowser() string {
	for _, name := range browsers {
		if path, err := exec.LookPath(name); err == nil {
			return path
		}
	}
	installed := map[string][]string{
		"darwin":  {"/Applications/Google Chrome.app/Contents/MacOS/Google Chrome", "/Applications/Chromium.app/Contents/MacOS/Chromium", "/Applications/Microsoft Edge.app/Contents/MacOS/Microsoft Edge"},
		"windows": {filepath.Join(os.Getenv("ProgramFiles"), `Google\Chrome\Application\chrome.exe`), filepath.Join(os.Getenv("ProgramFiles(x86)"), `Microsoft\Edge\Application\msedge.exe`)},
	}
	for _, path := range installed[runtime.GOOS] {
		if _, err := os.Stat(path); err == nil {
			return path
		}
	}
	return ""
}

// printTimeout limits how long the browser may take.
const printTimeout = 2 * time.Minute

// writePDF prints a self-contained page with a headless browser, which works in the directory dir.
func writePDF(ctx context.Context, to, page, dir string) error {
	path := findBrowser()
	if path == "" {
		return fitted.Invalidf("--to %s: drey needs Chrome, Chromium or Edge to write a PDF, and none was found: "+
			"write .html and print it from a browser", to)
	}
	html, pdf := filepath.Join(dir, "report.html"), filepath.Join(dir, "report.pdf")
	if err := os.WriteFile(html, []byte(page), 0o600); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, printTimeout)
	defer cancel()
	args := []string{"--headless", "--disable-gpu", "--no-first-run", "--disable-extensions", "--disable-background-networking", "--disable-sync", "--no-pdf-header-footer",
		"--user-data-dir=" + filepath.Join(dir, "profile"), "--print-to-pdf=" + pdf}
	if os.Geteuid() == 0 { // as root, common in containers, Chrome refuses to start with its sandbox
		args = append(args, "--no-sandbox")
	}
	cmd := exec.CommandContext(ctx, path, append(args, (&url.URL{Scheme: "file", Path: filepath.ToSlash(html)}).String())...)
	output, err := cmd.CombinedOutput()
	file, openErr := os.Open(pdf)
	if openErr != nil {
		return fmt.Errorf("%s wrote no PDF (%w): write .html and print it from a browser\n%.500s",
			path, errors.Join(err, ctx.Err()), output)
	}
	err = export.WriteFile(to, func(w io.Writer) error { _, err := io.Copy(w, file); return err })
	return errors.Join(err, file.Close())
}
