package manual

import (
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// flags are the flags of each command of drey, "" for all of them together.
type flags map[string]map[string]bool

var (
	command = regexp.MustCompile(`(?m)^  ([a-z][a-z0-9]*) +[A-Z]`)
	option  = regexp.MustCompile(`--([a-z][a-z-]*)`)
	span    = regexp.MustCompile("`([^`\n]+)`")
	use     = regexp.MustCompile(`(?:^|&& |\| )drey ([a-z][a-z0-9]*)((?: [^#|;&]*)?)`)
)

// helps asks each command for its help. Flags of xla install, say, are among those of xla.
func helps(t *testing.T, bin string) flags {
	t.Helper()
	all := flags{"": {"help": true}, "help": {"json": true}} // help does not list itself
	var ask func(of string, args ...string)
	ask = func(of string, args ...string) {
		help := append(args, "--help")
		if len(args) == 0 {
			help = []string{"help", "all"}
		}
		out, err := exec.Command(filepath.Join(bin, "drey"), help...).CombinedOutput()
		if err != nil {
			t.Fatalf("drey %v --help: %v\n%s", args, err, out)
		}
		if slices.Equal(args, []string{"run"}) { // whose --help has only the common flags
			if out, err = exec.Command(filepath.Join(bin, "drey"), "help", "flags").CombinedOutput(); err != nil {
				t.Fatalf("drey help flags: %v\n%s", err, out)
			}
		}
		own, ofRun, _ := strings.Cut(string(out), "\nMore flags, ")
		for _, f := range slices.Concat(regexp.MustCompile(`(?m)^ +(?:-\w, )?--([a-z-]+)`).FindAllStringSubmatch(own, -1), option.FindAllStringSubmatch(ofRun, -1)) {
			all[of][f[1]], all[""][f[1]] = true, true
		}
		for _, c := range command.FindAllStringSubmatch(string(out), -1) {
			if len(args) == 0 {
				of, all[c[1]] = c[1], map[string]bool{"help": true}
			}
			ask(of, append(args, c[1])...)
		}
	}
	ask("")
	if len(all) < 10 {
		t.Fatalf("commands: %v", all)
	}
	return all
}

// check finds commands and flags of drey that a page names and that do not exist.
func (all flags) check(t *testing.T, p page) {
	for _, b := range p.blocks {
		if b.language == "" && !strings.HasPrefix(b.text, "$ ") {
			all.uses(t, p, strings.ReplaceAll(b.text, "\\\n", " "))
		}
	}
	for _, m := range span.FindAllStringSubmatch(fenced.ReplaceAllString(p.text, ""), -1) {
		if strings.HasPrefix(m[1], "drey ") {
			all.uses(t, p, m[1])
		} else if f := option.FindStringSubmatch(m[1]); f != nil && strings.HasPrefix(m[1], "--") && !all[""][f[1]] {
			t.Errorf("%s: no command of drey has the flag --%s", p.path, f[1])
		}
	}
}

// uses checks the commands in a text.
func (all flags) uses(t *testing.T, p page, text string) {
	for _, line := range strings.Split(text, "\n") {
		for _, m := range use.FindAllStringSubmatch(strings.TrimSpace(line), -1) {
			if all[m[1]] == nil {
				t.Errorf("%s: drey has no command %s", p.path, m[1])
				continue
			}
			own, _, _ := strings.Cut(m[2], " -- ") // what follows is for another program
			for _, f := range option.FindAllStringSubmatch(own, -1) {
				if !all[m[1]][f[1]] {
					t.Errorf("%s: drey %s has no flag --%s", p.path, m[1], f[1])
				}
			}
		}
	}
}
