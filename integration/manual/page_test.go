package manual

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// root is the directory of the module, from this package's.
const root = "../.."

// page is a page of the manual.
type page struct {
	path   string // from the root, with slashes
	text   string
	blocks []block
}

// block is a fenced block.
type block struct {
	language string
	text     string
	at       int // where the text begins in the page's
	line     int // of its first line
}

// has reports whether a page has code in a language.
func (p page) has(language string) bool {
	return slices.ContainsFunc(p.blocks, func(b block) bool { return b.language == language })
}

// fenced is a fenced block, which may be indented as a part of a list.
var fenced = regexp.MustCompile("(?ms)^( *)```([a-z]*)\n(.*?)^ *```$")

// pages returns README.md and the pages under docs, except the ADRs, which are not updated.
func pages(t *testing.T) []page {
	t.Helper()
	paths, err := filepath.Glob(root + "/docs/*.md")
	inner, err2 := filepath.Glob(root + "/docs/*/*.md")
	inner = slices.DeleteFunc(inner, func(path string) bool { return filepath.Base(filepath.Dir(path)) == "adr" })
	if err := errors.Join(err, err2); err != nil || len(paths) == 0 || len(inner) < 10 {
		t.Fatalf("%d pages under docs, %d in its folders: %v", len(paths), len(inner), err)
	}
	var out []page
	for _, path := range slices.Concat(paths, inner, []string{root + "/README.md"}) {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		rel, err := filepath.Rel(root, path)
		if err != nil {
			t.Fatal(err)
		}
		p := page{path: filepath.ToSlash(rel), text: string(text)}
		for _, m := range fenced.FindAllStringSubmatchIndex(p.text, -1) {
			p.blocks = append(p.blocks, block{
				language: p.text[m[4]:m[5]], text: p.text[m[6]:m[7]], at: m[6], line: 1 + strings.Count(p.text[:m[6]], "\n"),
			})
		}
		out = append(out, p)
	}
	return out
}

var (
	link    = regexp.MustCompile(`\]\(([^)\s]+)\)`)
	heading = regexp.MustCompile(`(?m)^#+ (.*)$`)
)

// TestLinks: links between pages, and to files, lead to something that is there, to a heading too.
func TestLinks(t *testing.T) {
	for _, p := range pages(t) {
		for _, m := range link.FindAllStringSubmatch(fenced.ReplaceAllString(p.text, ""), -1) {
			if strings.Contains(m[1], "://") {
				continue
			}
			file, anchor, _ := strings.Cut(m[1], "#")
			target := filepath.Join(root, filepath.Dir(p.path), file)
			if file == "" {
				target = filepath.Join(root, p.path)
			}
			text, err := os.ReadFile(target)
			if info, statErr := os.Stat(target); statErr == nil && info.IsDir() {
				err = nil
			}
			if err != nil {
				t.Errorf("%s links to %s: %v", p.path, m[1], err)
			} else if anchor != "" && !anchors(string(text))[anchor] {
				t.Errorf("%s links to %s, where no heading is %q", p.path, m[1], anchor)
			}
		}
	}
}

// anchors returns the names that headings have in links, as GitHub makes them.
func anchors(text string) map[string]bool {
	out := map[string]bool{}
	for _, m := range heading.FindAllStringSubmatch(fenced.ReplaceAllString(text, ""), -1) {
		out[strings.Map(func(r rune) rune {
			switch {
			case r == ' ':
				return '-'
			case strings.ContainsRune("`*.,:;!?()[]/'\"+&=<>|", r):
				return -1
			}
			return r
		}, strings.ToLower(m[1]))] = true
	}
	return out
}
