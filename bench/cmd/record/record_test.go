//go:build unix

package main

import (
	"fmt"
	"io"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/benchtable"
)

// TestRecord: the table of a command that succeeds reaches the page, with its caption, and that of one that fails doesn't.
func TestRecord(t *testing.T) {
	t.Chdir(t.TempDir())
	const page = "page.md"
	for name, text := range map[string]string{page: benchtable.Mark("a", "| old |"), "output": benchtable.Mark("a", "| new |")} {
		if err := os.WriteFile(name, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []struct {
		command []string
		fails   bool
		want    string
	}{
		{[]string{"sh", "-c", "cat output; exit 1"}, true, `^\| old \|$`},
		{[]string{"cat", "output"}, false, "^\\| new \\|\n\nCommand: `cat output`. Hardware: \\d+ cores of .+$"},
	} {
		err := record(".", c.command, io.Discard)
		text, _ := os.ReadFile(page)
		if table := benchtable.Tables(string(text))["a"]; (err != nil) != c.fails || !regexp.MustCompile(c.want).MatchString(table) {
			t.Errorf("%v: %v, and the table is %q", c.command, err, table)
		}
	}
}

func TestCommandLine(t *testing.T) {
	if got, want := commandLine([]string{"./a", "-models", "^(b|c)$", "it's", ""}), `./a -models '^(b|c)$' 'it'\''s' ''`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestCPUModel(t *testing.T) {
	if got := cpuModel("model\t\t: 1\nmodel name\t: AMD EPYC 7763\nstepping\t: 1\n"); got != "AMD EPYC 7763" {
		t.Errorf("got %q", got)
	}
}

// TestStanPrograms: a benchmark in Python prints the markers and the columns that the manual has.
func TestStanPrograms(t *testing.T) {
	script, err := os.ReadFile("../../peers/stan_programs.py")
	if err != nil {
		t.Fatal(err)
	}
	call := regexp.MustCompile(`print_table\("(.*?)", \("(.*?)"\)`).FindStringSubmatch(string(script))
	if call == nil {
		t.Fatal("the script prints no marked table")
	}
	table := fmt.Sprintf("<!-- table: %s -->\n| %s |\n<!-- end of table -->\n", call[1], strings.ReplaceAll(call[2], `", "`, " | "))
	if err := benchtable.Check("../../../docs", table); err != nil {
		t.Error(err)
	}
}
