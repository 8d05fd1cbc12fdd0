package cmdstan

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/frontend/stan"
	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
)

// valueOf returns that of the last of some flags that has a name: --name=value.
func valueOf(flags []string, name string) (value string, ok bool) {
	for _, flag := range flags {
		if v, is := strings.CutPrefix(flag, "--"+name+"="); is {
			value, ok = strings.Trim(v, `'"`), true
		}
	}
	return value, ok
}

// readProgram reads and checks a program, and returns the files that it includes. Its errors begin as those of stanc do.
func readProgram(path string, flags []string) (p *stan.Program, included []string, err error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, nil, err
	}
	folders, _ := valueOf(flags, "include-paths")
	p, err = stan.Read(string(text), func(name string) (string, error) {
		for _, dir := range append(strings.Split(folders, ","), filepath.Dir(path)) {
			file := filepath.Join(strings.Trim(dir, `'"`), name)
			if text, err := os.ReadFile(file); err == nil {
				included = append(included, file)
				return string(text), nil
			}
		}
		return "", errors.New("it is neither beside the program nor in the include paths")
	})
	if e := new(syntax.Error); errors.As(err, &e) {
		kind := "Syntax"
		if _, _, unread := syntax.Parse(string(text), func(string) (string, error) { return "", nil }); unread == nil {
			kind = "Semantic"
		}
		shown, given := valueOf(flags, "filename-in-msg")
		if !given {
			shown = path
		}
		err = fmt.Errorf("%s error in '%s', %w", kind, shown, err)
	}
	return p, included, err
}

// stanc checks a program, and says what it declares. Of C++ it writes a comment.
func (c *call) stanc(args []string) error {
	if slices.Contains(args, "--version") {
		c.say("stanc3 v%s (drey)\n", version)
		return nil
	}
	i := slices.IndexFunc(args, func(word string) bool { return strings.HasSuffix(word, ".stan") && !strings.HasPrefix(word, "-") })
	if i < 0 {
		return errors.New("usage: stanc [--info] [--include-paths=DIR,…] FILE.stan")
	}
	if k := slices.Index(args, "--include-paths"); k >= 0 && k+1 < len(args) {
		args = append(slices.Clone(args), "--include-paths="+args[k+1])
	}
	p, included, err := readProgram(args[i], args)
	if err != nil {
		return err
	}
	switch to, named := valueOf(args, "o"); {
	case slices.Contains(args, "--info"):
		c.say("%s\n", info(p, included))
	case slices.Contains(args, "--auto-format") || slices.Contains(args, "--print-canonical"):
		text, err := os.ReadFile(args[i])
		c.say("%s", text)
		return err
	case named:
		return os.WriteFile(to, []byte("// drey runs this program without C++.\n"), 0o644)
	}
	return nil
}

// member is one of an object.
type member struct {
	name  string
	value any
}

// object is one of JSON whose members keep their order.
type object []member

// MarshalJSON implements json.Marshaler.
func (o object) MarshalJSON() ([]byte, error) {
	var parts []string
	for _, m := range o {
		value, err := json.Marshal(m.value)
		if err != nil {
			return nil, err
		}
		parts = append(parts, fmt.Sprintf("%q:%s", m.name, value))
	}
	return []byte("{" + strings.Join(parts, ",") + "}"), nil
}

// text returns the object for a file.
func (o object) text() []byte {
	out, err := json.MarshalIndent(o, "", "  ")
	if err != nil {
		return fmt.Appendf(nil, "%q", err) // of numbers that are none
	}
	return out
}

func info(p *stan.Program, included []string) []byte {
	var out object
	for i, block := range p.Declarations() {
		variables := object{}
		for _, d := range block {
			variables = append(variables, member{d.Name, typeOf(d)})
		}
		out = append(out, member{[]string{"inputs", "parameters", "transformed parameters", "generated quantities"}[i], variables})
	}
	return append(out, member{"included_files", append([]string{}, included...)}).text()
}

func typeOf(d stan.Declared) object {
	if d.Parts == nil {
		return object{{"type", d.Type}, {"dimensions", d.Dimensions}}
	}
	var parts []object
	for _, part := range d.Parts {
		parts = append(parts, typeOf(part))
	}
	return object{{"type", parts}, {"dimensions", d.Dimensions}}
}
