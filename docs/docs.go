// Package docs embeds the pages of the manual that drey's messages refer to, so that an installed drey can show them.
//
// This package is part of drey's implementation, and not meant for users.
package docs

import (
	_ "embed"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/text/screen"
)

//go:embed workflow/diagnostics.md
var diagnostics string

// Diagnostics returns sections of the diagnostics guide as plain text, given their anchors. Without anchors it returns
// the list of sections, and for "all" the whole guide.
func Diagnostics(anchors ...string) (string, error) {
	page := strings.ReplaceAll(diagnostics, "\r\n", "\n") // git may check it out with Windows line ends
	if slices.Equal(anchors, []string{"all"}) {
		return plain(page), nil
	}
	var known []string
	sections := map[string]string{}
	for _, text := range strings.Split(page, "\n## ")[1:] {
		title, _, _ := strings.Cut(text, "\n")
		anchor := strings.ToLower(strings.ReplaceAll(title, " ", "-"))
		known, sections[anchor] = append(known, anchor), "## "+text
	}
	if len(anchors) == 0 {
		return "drey help diagnostics SECTION... explains drey's warnings. The sections:\n\n  " +
			strings.Join(known, "\n  ") + "\n\ndrey help diagnostics all prints the whole guide.\n", nil
	}
	var parts []string
	for _, anchor := range anchors {
		text, ok := sections[strings.ToLower(strings.ReplaceAll(anchor, "_", "-"))]
		if !ok {
			return "", fmt.Errorf("unknown section %q (sections: %s)", anchor, strings.Join(known, ", "))
		}
		parts = append(parts, plain(text))
	}
	return strings.Join(parts, "\n"), nil
}

var (
	sectionLink = regexp.MustCompile(`\[([^\]]+)\]\(#([^)]+)\)`)
	pageLink    = regexp.MustCompile(`\[([^\]]+)\]\([^)]+\)`)
	comment     = regexp.MustCompile(`(?m)^<!--.*-->\n`)
	// block matches a fenced code block, a list item or a paragraph.
	block = regexp.MustCompile("(?m)^```.*\n((?s:.*?))^```|^- .*(?:\n .*)*|^.+(?:\n.+)*")
)

// plain renders Markdown for a terminal: code is indented, and prose is wrapped and loses its markup.
func plain(markdown string) string {
	var blocks []string
	for _, m := range block.FindAllStringSubmatch(comment.ReplaceAllString(markdown, ""), -1) {
		if code := m[1]; code != "" {
			blocks = append(blocks, "  "+strings.ReplaceAll(strings.TrimSuffix(code, "\n"), "\n", "\n  "))
			continue
		}
		text := pageLink.ReplaceAllString(sectionLink.ReplaceAllString(m[0], "$1 (section $2)"), "$1")
		text = strings.Join(strings.Fields(strings.NewReplacer("`", "", "**", "").Replace(text)), " ")
		if title, ok := strings.CutPrefix(strings.TrimLeft(text, "#"), " "); ok {
			blocks = append(blocks, title+"\n"+strings.Repeat("-", screen.Width(title)))
		} else if strings.HasPrefix(text, "- ") {
			blocks = append(blocks, strings.Join(screen.Wrap(text, screen.Columns-2), "\n  "))
		} else {
			blocks = append(blocks, strings.Join(screen.Wrap(text, screen.Columns), "\n"))
		}
	}
	return strings.Join(blocks, "\n\n") + "\n"
}
