package main

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// licences lists the licences under which drey may link a module, each with a phrase that identifies it. The phrases
// are in lower case and have no punctuation.
var licences = []struct{ name, phrase string }{
	{"Apache-2.0", "apache license version 2 0"},
	{"BSD", "redistribution and use in source and binary forms with or without modification are permitted"},
	{"ISC or 0BSD", "distribute this software for any purpose with or without fee is hereby granted"},
	{"MIT", "permission is hereby granted free of charge to any person obtaining a copy of this software"},
	{mpl, "mozilla public license version 2 0"},
}

const mpl = "MPL-2.0"

const preamble = `Licence notices of drey for %s

The drey executable contains the software and data below. Each section has the licences and notices of one component.
A text that occurs several times is given once.
`

// mplStatement is what section 3.2 of the MPL requires of anyone who distributes an executable.
const mplStatement = "This component is subject to the Mozilla Public License, version 2.0. Its Source Code Form is available\n" +
	"at no charge, under the terms of that licence, at the address above.\n"

// notices returns the licence notices of the executable that the module in dir gives for a platform. It fails if any
// component lacks a recognised licence.
func notices(dir string, target platform) (string, error) {
	components, err := linked(dir, target)
	if err != nil {
		return "", err
	}
	w := noticeWriter{first: map[string]string{}}
	fmt.Fprintf(&w, preamble, target)
	for _, c := range components {
		texts, readErr := c.texts(components)
		names, licenceErr := c.recognise(texts)
		if failed := cmp.Or(readErr, licenceErr); failed != nil {
			err = errors.Join(err, failed)
			continue
		}
		w.section(c, names, texts)
	}
	return w.String(), err
}

// texts returns the contents of a component's legal files.
func (c *component) texts(all []*component) (map[string]string, error) {
	paths := map[string]string{}
	for name := range c.files {
		paths[name] = filepath.Join(c.dir, name)
	}
	// Homebrew and Linux distributions move Go's licence out of GOROOT. The Go project's modules have the same text.
	if i := slices.IndexFunc(all, func(c *component) bool { return c.Path == "golang.org/x/sys" }); c.Path == standardLibrary && !c.files["LICENSE"] && i >= 0 {
		paths["LICENSE"] = filepath.Join(all[i].dir, "LICENSE")
	}
	texts := map[string]string{}
	for name, file := range paths {
		text, err := os.ReadFile(file)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", c.Path, err)
		}
		texts[name] = strings.Trim(strings.ReplaceAll(string(text), "\r\n", "\n"), "\n")
	}
	return texts, nil
}

var (
	punctuation = regexp.MustCompile(`[^a-z0-9]+`)
	notALicence = regexp.MustCompile(`(?i)^(notice|patents)`)
)

// recognise returns the names of a component's licences. It needs one in its root, and no unknown one anywhere.
func (c *component) recognise(texts map[string]string) (names []string, err error) {
	const remedy = "drop the dependency or, if its terms allow drey's distribution, add them to licences in deploy/release/notices.go"
	inRoot := false
	for _, file := range slices.Sorted(maps.Keys(texts)) {
		if !isLegalFile(file) || notALicence.MatchString(path.Base(file)) {
			continue
		}
		words, known := punctuation.ReplaceAllString(strings.ToLower(texts[file]), " "), len(names)
		for _, l := range licences {
			if strings.Contains(words, l.phrase) {
				names = append(names, l.name)
			}
		}
		if len(names) == known {
			return nil, fmt.Errorf("%s: %s is not a recognised licence: %s", c.Path, file, remedy)
		}
		inRoot = inRoot || path.Dir(file) == "."
	}
	if !inRoot {
		return nil, fmt.Errorf("%s has no licence file: %s", c.Path, remedy)
	}
	return slices.Compact(slices.Sorted(slices.Values(names))), nil
}

var capital = regexp.MustCompile(`[A-Z]`)

// source returns where a component's source is. The module proxy's protocol writes a capital letter as ! and the letter.
func (c *component) source() string {
	m := cmp.Or(c.Replace, &c.listedModule)
	switch {
	case c.Path == standardLibrary:
		return "https://go.dev/dl/"
	case m.Version == "":
		return "https://" + c.Path
	}
	return "https://proxy.golang.org/" + strings.ToLower(capital.ReplaceAllString(m.Path+"/@v/"+m.Version, "!$0")) + ".zip"
}

type noticeWriter struct {
	strings.Builder
	first map[string]string // where each text was first written
}

func (w *noticeWriter) section(c *component, licenceNames []string, texts map[string]string) {
	fmt.Fprintf(w, "\n%s\n%s\n", strings.Repeat("=", 80), strings.TrimSpace(c.Path+" "+c.Version))
	fmt.Fprintf(w, "Licences: %s\nSource: %s\n", strings.Join(licenceNames, ", "), c.source())
	if slices.Contains(licenceNames, mpl) {
		w.WriteString(mplStatement)
	}
	for _, note := range slices.Compact(slices.Sorted(slices.Values(c.notes))) {
		fmt.Fprintf(w, "\n%s\n", note)
	}
	for _, name := range slices.Sorted(maps.Keys(texts)) {
		text := texts[name]
		if where, ok := w.first[text]; ok {
			text = "The same text as " + where + ", above."
		} else {
			w.first[text] = name + " of " + c.Path
		}
		fmt.Fprintf(w, "\n--- %s ---\n\n%s\n", name, text)
	}
}
