package main

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// listedPackage and listedModule hold the fields of go list -json that are used here.
type listedPackage struct {
	ImportPath, Dir string
	Module          *listedModule // nil in the standard library
	EmbedFiles      []string
}

type listedModule struct {
	Path, Version string
	Main          bool
	Replace       *listedModule
}

// component is a module that the executable links, or Go's standard library.
type component struct {
	listedModule
	dir   string
	files map[string]bool // licences and notices, by their path in dir
	notes []string
}

// standardLibrary is the name of that component.
const standardLibrary = "Go's standard library and runtime"

// legalFile matches the names of files that redistributors must pass on. The suffixes leave out source files such as
// notice.go, and LICENSE.docs, which covers no code.
var legalFile = regexp.MustCompile(`^((?i:licen[cs]e|copying|unlicense|notice|patents)(\.md|\.txt)?|(LICEN[CS]E|COPYING)[-._][\w.-]+)$`)

// legalFolders are the folders in which a module keeps the licences of code that it has borrowed.
var legalFolders = []string{"LICENSES", "THIRD_PARTY_LICENSES"}

// assets lists third-party data in linked packages whose terms are not in a licence file above the package.
var assets = []struct{ prefix, file, note string }{
	{"golang.org/x/image/font/gofont/", "font/gofont/ttfs/README", "Contains the Go fonts by Bigelow & Holmes."},
	{
		"golang.org/x/crypto/x509roots/fallback/bundle", "",
		"Contains the root certificates of Mozilla's NSS, which are under MPL-2.0. Their source form is available at\n" +
			"https://hg.mozilla.org/mozilla-central/file/tip/security/nss/lib/ckfw/builtins/certdata.txt",
	},
}

// linked returns the components of the executable of the module in dir: that module first, then the others by name.
func linked(dir string, target platform) ([]*component, error) {
	out, err := output(dir, target.environment(), "go", "list", "-buildvcs=false", "-deps", "-json=ImportPath,Dir,Module,EmbedFiles", mainPackage)
	if err != nil {
		return nil, err
	}
	byName := map[string]*component{}
	for d := json.NewDecoder(strings.NewReader(out)); d.More(); {
		var p listedPackage
		if err := d.Decode(&p); err != nil {
			return nil, err
		}
		module, folder := listedModule{Path: standardLibrary}, "/src/"+p.ImportPath
		if p.Module != nil {
			module, folder = *p.Module, strings.TrimPrefix(p.ImportPath, p.Module.Path)
		}
		key := module.Path
		if module.Main {
			key = ""
		}
		if byName[key] == nil {
			byName[key] = &component{listedModule: module, dir: strings.TrimSuffix(p.Dir, filepath.FromSlash(folder)), files: map[string]bool{}}
		}
		if err := byName[key].add(p, path.Clean("."+folder)); err != nil {
			return nil, err
		}
	}
	var all []*component
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		all = append(all, byName[name])
	}
	return all, nil
}

// add records what applies to a linked package in a folder of the component: the legal files there and in the folders
// above, and the terms of what the package embeds.
func (c *component) add(p listedPackage, folder string) error {
	for _, a := range assets {
		if strings.HasPrefix(p.ImportPath, a.prefix) {
			c.notes = append(c.notes, a.note)
			if a.file != "" {
				c.files[a.file] = true
			}
		}
	}
	for _, name := range p.EmbedFiles {
		if err := c.addEmbedded(path.Join(folder, name)); err != nil {
			return err
		}
	}
	for ; ; folder = path.Dir(folder) {
		if err := c.addFolder(folder); err != nil || folder == "." {
			return err
		}
	}
}

func (c *component) addFolder(folder string) error {
	entries, err := os.ReadDir(filepath.Join(c.dir, folder))
	for _, e := range entries {
		switch name := path.Join(folder, e.Name()); {
		case e.IsDir() && slices.Contains(legalFolders, e.Name()):
			if err := c.addFolder(name); err != nil {
				return err
			}
		case !e.IsDir() && (isLegalFile(name) || slices.Contains(legalFolders, path.Base(folder))):
			c.files[name] = true
		}
	}
	return err
}

func isLegalFile(name string) bool {
	return legalFile.MatchString(path.Base(name)) && path.Ext(name) != ".docs"
}

// addEmbedded records an embedded file if it is a licence, such as uPlot's, or the data set of a built-in model.
func (c *component) addEmbedded(name string) error {
	if isLegalFile(name) {
		c.files[name] = true
	}
	if isData, _ := path.Match("examples/*/*.json", name); !c.Main || !isData || strings.Contains(name, "/testdata/") {
		return nil
	}
	text, err := os.ReadFile(filepath.Join(c.dir, name))
	if err != nil {
		return err
	}
	var data struct {
		Source string `json:"_source"`
	}
	if err := json.Unmarshal(text, &data); err != nil || data.Source == "" {
		return fmt.Errorf(`the data set %s does not say where it comes from: give it a key "_source"`, name)
	}
	c.notes = append(c.notes, "Data set "+name+": "+data.Source)
	return nil
}
