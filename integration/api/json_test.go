package api

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// jsonWriters are the packages below internal that write the keys of docs/reference/json-output.md.
var jsonWriters = []string{
	"analysis/calibrate", "analysis/effects", "analysis/estimate", "analysis/export", "analysis/hypothesis",
	"analysis/loo", "analysis/results", "cli", "execute/engines/probe", "format/arviz", "sampler/check", "store", "text/message",
	"verdict", "view/devicebench", "view/progress",
}

var (
	// keyFunction matches the functions whose strings may be keys. Elsewhere only struct tags are.
	keyFunction = regexp.MustCompile(`JSON$|^results\..*Object$|^loo\.(fold)?Table$|^estimate\.(columns|Cells)$|` +
		`^effects\.(emptyTable|R2)$|^hypothesis\.tabulate$`)
	documentedWord = regexp.MustCompile("`([a-z][a-z0-9_]*)`")
	// keyInLiteral matches a key in a struct tag, as a whole string, or in JSON that is put together as text.
	keyInLiteral = regexp.MustCompile(`json:"(\w+)[,"]|^"(\w+)"$|"(\w+)":`)
)

// TestJSONKeys: each type and function that wrote a documented key still does. It reads the source, because many keys
// appear only with some kernel, warning or state of a cluster. After renaming one of those declarations, do so in the snapshot too.
func TestJSONKeys(t *testing.T) {
	documented := map[string]bool{}
	for _, name := range []string{"json-output.md", "run-directory.md"} { // the first refers to the second for some objects
		page, err := os.ReadFile("../../docs/reference/" + name)
		if err != nil {
			t.Fatal(err)
		}
		for _, match := range documentedWord.FindAllSubmatch(page, -1) {
			documented[string(match[1])] = true
		}
	}
	delete(documented, "null") // a value
	var features []string
	for _, dir := range jsonWriters {
		paths, _ := filepath.Glob(filepath.Join("../../internal", dir, "*.go")) // the pattern is valid
		for _, path := range paths {
			if strings.HasSuffix(path, "_test.go") {
				continue
			}
			file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
			if err != nil {
				t.Fatal(err)
			}
			features = append(features, jsonFeatures(file, documented)...)
		}
	}
	checkSnapshot(t, "json.txt", features, func(feature string) string { return feature })
}

// jsonFeatures lists the documented keys of a file, each with the declaration that has it.
func jsonFeatures(file *ast.File, documented map[string]bool) (features []string) {
	ast.PreorderStack(file, nil, func(node ast.Node, around []ast.Node) bool {
		literal, ok := node.(*ast.BasicLit)
		if !ok {
			return true
		}
		owner := file.Name.Name
		for _, outer := range around {
			switch outer := outer.(type) {
			case *ast.TypeSpec:
				owner += "." + outer.Name.Name
			case *ast.FuncDecl:
				owner += "." + outer.Name.Name
			}
		}
		if !strings.Contains(literal.Value, `json:"`) && !keyFunction.MatchString(owner) {
			return true
		}
		for _, match := range keyInLiteral.FindAllStringSubmatch(literal.Value, -1) {
			if key := strings.Join(match[1:], ""); documented[key] {
				features = append(features, fmt.Sprintf("key %s %s", owner, key))
			}
		}
		return true
	})
	return features
}
