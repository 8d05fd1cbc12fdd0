package helm

import (
	"errors"
	"fmt"
	"maps"
	"reflect"
	"strconv"
	"strings"
	"text/template"

	"sigs.k8s.io/yaml"
)

// functions returns those of Helm's that the chart uses, as Helm and sprig define them.
func functions(all *template.Template) template.FuncMap {
	return template.FuncMap{
		"include": func(name string, about any) (string, error) {
			var text strings.Builder
			err := all.ExecuteTemplate(&text, name, about)
			return text.String(), err
		},
		"lookup":         func(_, _, _, _ string) map[string]any { return nil }, // what helm template finds: nothing
		"fail":           func(reason string) (string, error) { return "", errors.New(reason) },
		"toYaml":         toYAML,
		"indent":         indent,
		"nindent":        func(n int, text string) string { return "\n" + indent(n, text) },
		"quote":          func(x any) string { return strconv.Quote(fmt.Sprint(x)) },
		"trimSuffix":     func(suffix, text string) string { return strings.TrimSuffix(text, suffix) },
		"hasSuffix":      func(suffix, text string) bool { return strings.HasSuffix(text, suffix) },
		"contains":       func(part, text string) bool { return strings.Contains(text, part) },
		"trim":           strings.TrimSpace,
		"kindIs":         func(kind string, x any) bool { return reflect.ValueOf(x).Kind().String() == kind },
		"float64":        func(n int) float64 { return float64(n) },
		"mergeOverwrite": mergeOverwrite,
		"join":           join,
		"splitList":      func(between, text string) []string { return strings.Split(text, between) },
		"default": func(otherwise, x any) any {
			if is, _ := template.IsTrue(x); is {
				return x
			}
			return otherwise
		},
		"int":    whole,
		"mul":    func(a, b any) int { return whole(a) * whole(b) },
		"div":    func(a, b any) int { return whole(a) / whole(b) },
		"until":  until,
		"dict":   dict,
		"list":   func(x ...any) []any { return x },
		"append": func(list []any, x any) []any { return append(list[:len(list):len(list)], x) },
		"concat": func(a, b []any) []any { return append(a[:len(a):len(a)], b...) },
	}
}

// dict returns a map of alternating keys and values.
func dict(pairs ...any) map[string]any {
	out := map[string]any{}
	for i := 0; i+1 < len(pairs); i += 2 {
		out[fmt.Sprint(pairs[i])] = pairs[i+1]
	}
	return out
}

// mergeOverwrite copies flat maps into the first one.
func mergeOverwrite(into map[string]any, others ...map[string]any) map[string]any {
	for _, m := range others {
		maps.Copy(into, m)
	}
	return into
}

func toYAML(x any) (string, error) {
	text, err := yaml.Marshal(x)
	return strings.TrimSuffix(string(text), "\n"), err
}

func indent(n int, text string) string {
	space := strings.Repeat(" ", n)
	return space + strings.ReplaceAll(text, "\n", "\n"+space)
}

// whole returns a number of values.yaml, or of a text, as an int.
func whole(x any) int {
	switch v := reflect.ValueOf(x); v.Kind() {
	case reflect.Int, reflect.Int64:
		return int(v.Int())
	case reflect.Float64: // all numbers of YAML are, once they are values
		return int(v.Float())
	case reflect.String:
		n, _ := strconv.Atoi(v.String())
		return n
	}
	return 0
}

func until(n int) []int {
	out := make([]int, n)
	for i := range out {
		out[i] = i
	}
	return out
}

func join(between string, list []any) string {
	words := make([]string, len(list))
	for i, x := range list {
		words[i] = fmt.Sprint(x)
	}
	return strings.Join(words, between)
}
