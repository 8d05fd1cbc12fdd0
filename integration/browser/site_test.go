//go:build unix

package browser

import (
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/require"
)

// site is where make docs builds the manual.
const site = "../../bin/site"

// searches are terms that users of Stan, brms and PyMC look for, and the page that must be the first result.
var searches = []struct{ term, page string }{
	{"distributed", "clusters/concepts"},
	{"multilevel", "models/multilevel"},
	{"mixed model", "models/multilevel"},
	{"credible interval", "start/first-model"},
	{"posterior predictive check", "workflow/predictive-checks"},
	{"marginal effect", "workflow/marginal-effects"},
	{"cross-validation", "workflow/cross-validation"},
	{"parallel tempering", "inference/tempering-and-smc"},
	{"normalising flow", "inference/variational-inference"},
	{"sufficient statistic", "inference/large-data"},
	{"imputation", "models/missing-data"},
	{"Bayes factor", "inference/tempering-and-smc"},
}

// TestSiteSearch types each term into the search box of the built manual. The site may ask no other host for anything.
func TestSiteSearch(t *testing.T) {
	b := start(t)
	if _, err := os.Stat(site + "/index.html"); err != nil {
		require.Skip(t, "site", "no site in bin/site (make docs builds it)")
	}
	server := httptest.NewServer(http.FileServer(http.Dir(site)))
	defer server.Close()
	p := b.open(t, server.URL, 1400, false)
	for _, s := range searches {
		if found := p.search(s.term); slices.Index(found, s.page) != 0 {
			t.Errorf("%q finds %v, want %s first", s.term, found, s.page)
		}
	}
	if found := p.search("marginalize"); !slices.Contains(found, "reference/glossary") {
		t.Errorf("an American spelling finds %v, want the glossary among them", found)
	}
	if found := p.search("pooled warmup"); slices.Index(found, "inference/warmup") != 0 {
		t.Errorf("the title of a design record finds %v, want the manual first", found)
	}
	if found := p.search("683cf81"); !slices.Contains(found, "changelog") {
		t.Errorf("the name of a release finds %v, want the changelog among them", found)
	}
	if url := p.eval(`document.querySelector("header a.md-source")?.href ?? ""`); url != "https://github.com/drey-sampler/drey" {
		t.Errorf("the header links to %q, want the repository", url)
	}
	p.quiet(strings.TrimPrefix(server.URL, "http://"))
	if html, err := os.ReadFile(site + "/models/multilevel/index.html"); !strings.Contains(string(html), "<td><code>(1 | shop)</code>") {
		t.Errorf("the table of group-level terms does not show (1 | shop) as it is typed: %v", err)
	}
}

// search replaces the text of the search box by a term, and returns the pages of the results in order.
func (p *tab) search(term string) (pages []string) {
	p.t.Helper()
	const (
		box   = `document.querySelector(".md-search__input")`
		count = `document.querySelector(".md-search-result__meta").textContent`
		links = `[...document.querySelectorAll(".md-search-result__item > a:first-child")]`
	)
	p.until(patience, `document.readyState === "complete" && !/Initializing/.test(`+count+`)`)
	p.eval(box + ".focus(); " + box + ".select(); " + count + ` = ""`)
	if _, err := p.b.call(p.session, "Input.insertText", map[string]any{"text": term}); err != nil {
		p.t.Fatal(err)
	}
	if _, err := p.b.call(p.session, "Input.dispatchKeyEvent", map[string]any{"type": "keyUp", "key": term[len(term)-1:]}); err != nil {
		p.t.Fatal(err)
	}
	p.until(patience, "/matching/.test("+count+")") // "3 matching documents", or "No matching documents"
	for _, path := range p.eval(links + ".map((a) => a.pathname)").([]any) {
		pages = append(pages, strings.Trim(path.(string), "/"))
	}
	return pages
}
