// Package benchtable moves the tables that benchmark commands print into the manual. A table stands between the same two
// HTML comments in a command's output and in a page:
//
//	<!-- table: NAME -->
//	…
//	<!-- end of table -->
//
// bench/cmd/record runs a command, and replaces the pages' tables with those that it prints.
package benchtable

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

var (
	marked    = regexp.MustCompile(`(?ms)^<!-- table: (\S+) -->\n(.*?)^<!-- end of table -->$`)
	headerRow = regexp.MustCompile(`(?m)^\|.*`)
)

// Mark returns Markdown between the markers of the named table, after an empty line.
func Mark(name, markdown string) string {
	return "\n<!-- table: " + name + " -->\n\n" + strings.TrimSpace(markdown) + "\n\n<!-- end of table -->\n"
}

// Header returns the first two lines of a Markdown table.
func Header(columns ...string) string {
	return Row(columns...) + strings.Repeat("|---", len(columns)) + "|\n"
}

// Row returns a line of a Markdown table.
func Row(cells ...string) string { return "| " + strings.Join(cells, " | ") + " |\n" }

// Tables returns the Markdown of the marked tables in a text, by name.
func Tables(text string) map[string]string {
	tables := map[string]string{}
	for _, m := range marked.FindAllStringSubmatch(text, -1) {
		tables[m[1]] = strings.TrimSpace(m[2])
	}
	return tables
}

// Record replaces the tables in the pages under docs with those in a command's output, each followed by the caption.
// It returns the names of the tables. If one of them has no place in the pages, it changes nothing.
func Record(docs, output, caption string) ([]string, error) {
	tables := Tables(output)
	pages, err := pagesWith(docs, tables)
	if err != nil {
		return nil, err
	}
	for path, text := range pages {
		text = marked.ReplaceAllStringFunc(text, func(old string) string {
			name := marked.FindStringSubmatch(old)[1]
			if table, ok := tables[name]; ok {
				return strings.TrimSpace(Mark(name, table+"\n\n"+caption))
			}
			return old
		})
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			return nil, err
		}
	}
	return slices.Sorted(maps.Keys(tables)), nil
}

// Check returns an error unless each table in a command's output has one place in the pages under docs, with the same
// columns. The tests of the commands call it, so that a page can't show a table that its command no longer prints.
func Check(docs, output string) error {
	tables := Tables(output)
	pages, err := pagesWith(docs, tables)
	for path, text := range pages {
		for name, shown := range Tables(text) {
			got, want := headerRow.FindString(shown), headerRow.FindString(tables[name])
			if _, printed := tables[name]; printed && got != want {
				err = errors.Join(err, fmt.Errorf("%s: table %s has the columns\n%s\nbut its command prints\n%s", path, name, got, want))
			}
		}
	}
	return err
}

// pagesWith returns the text of the pages that have any of the tables, by path. Each table must have exactly one place.
func pagesWith(docs string, tables map[string]string) (map[string]string, error) {
	if len(tables) == 0 {
		return nil, errors.New("the output has no marked table")
	}
	pages, places := map[string]string{}, map[string]int{}
	err := filepath.WalkDir(docs, func(path string, _ fs.DirEntry, err error) error {
		if err != nil || filepath.Ext(path) != ".md" {
			return err
		}
		text, err := os.ReadFile(path)
		for _, m := range marked.FindAllStringSubmatch(string(text), -1) {
			if _, ok := tables[m[1]]; ok {
				pages[path] = string(text)
				places[m[1]]++
			}
		}
		return err
	})
	for _, name := range slices.Sorted(maps.Keys(tables)) {
		if places[name] != 1 {
			err = errors.Join(err, fmt.Errorf("table %s is marked %d times in %s, want once", name, places[name], docs))
		}
	}
	return pages, err
}
