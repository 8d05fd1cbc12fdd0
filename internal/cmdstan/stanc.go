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

// flagValue returns the value of the last flag of the form --name=value.
func flagValue(flags []string, name string) (value string, ok bool) {
	for _, flag := range flags {
		if v, is := strings.CutPrefix(flag, "--"+name+"="); is {
			value, ok = strings.Trim(v, `'"`), true
		}
	}
	return value, ok
}

// readProgram parses and checks a program, and also returns the files it includes. Its error messages begin like
// stanc's.
func readProgram(path string, flags []string) (p *stan.Program, included []string, err error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, nil, err
	}
	folders, _ := flagValue(flags, "include-paths")
	var includes stan.Includes
	for _, dir := range append(strings.Split(folders, ","), filepath.Dir(path)) {
		includes.Dirs = append(includes.Dirs, strings.Trim(dir, `'"`))
	}
	p, err = stan.Read(string(text), includes.Read)
	if e := new(syntax.Error); errors.As(err, &e) {
		kind := "Syntax"
		if _, _, unread := syntax.Parse(string(text), func(string) (string, error) { return "", nil }); unread == nil {
			kind = "Semantic"
		}
		shown, given := flagValue(flags, "filename-in-msg")
		if !given {
			shown = path
		}
		err = fmt.Errorf("%s error in '%s', %w", kind, shown, err)
	}
	return p, includes.Found, err
}

// warn writes the warnings of --warn-pedantic, if that is among the flags.
func (c *invocation) warn(p *stan.Program, path string, flags []string) {
	if !slices.Contains(flags, "--warn-pedantic") {
		return
	}
	if shown, given := flagValue(flags, "filename-in-msg"); given {
		path = shown
	}
	for _, line := range slices.Concat(p.Notes(), p.Pedantic()) {
		_, _ = fmt.Fprintf(c.errs, "Warning in '%s', %s.\n", path, line) // the client may be gone
	}
}

// stanc checks a program or describes its declarations. Instead of C++ it writes only a comment.
func (c *invocation) stanc(args []string) error {
	if slices.Contains(args, "--version") {
		c.printf("stanc3 v%s (drey)\n", version)
		return nil
	}
	i := slices.IndexFunc(args, func(word string) bool { return strings.HasSuffix(word, ".stan") && !strings.HasPrefix(word, "-") })
	if i < 0 {
		return errors.New("usage: stanc [--info] [--warn-pedantic] [--include-paths=DIR,…] FILE.stan")
	}
	if k := slices.Index(args, "--include-paths"); k >= 0 && k+1 < len(args) {
		args = append(slices.Clone(args), "--include-paths="+args[k+1])
	}
	p, included, err := readProgram(args[i], args)
	if err != nil {
		return err
	}
	c.warn(p, args[i], args)
	switch to, named := flagValue(args, "o"); {
	case slices.Contains(args, "--info"):
		c.printf("%s\n", info(p, included))
	case slices.Contains(args, "--auto-format") || slices.Contains(args, "--print-canonical"):
		text, err := os.ReadFile(args[i])
		c.printf("%s", text)
		return err
	case named:
		return os.WriteFile(to, []byte("// drey runs this program without C++.\n"), 0o644)
	}
	return nil
}

// member is a member of a JSON object.
type member struct {
	name  string
	value any
}

// object is a JSON object that keeps the order of its members.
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

// text returns the object as indented JSON.
func (o object) text() []byte {
	out, err := json.MarshalIndent(o, "", "  ")
	if err != nil {
		return fmt.Appendf(nil, "%q", err) // JSON has no NaN or infinity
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

func typeOf(d stan.VariableType) object {
	if d.Parts == nil {
		return object{{"type", d.Type}, {"dimensions", d.Dimensions}}
	}
	var parts []object
	for _, part := range d.Parts {
		parts = append(parts, typeOf(part))
	}
	return object{{"type", parts}, {"dimensions", d.Dimensions}}
}
