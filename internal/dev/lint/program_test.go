package lint

import (
	"bytes"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// heavy lists the packages, with their subpackages, that a user's program must not import: it is relinked with all its
// imports after every edit of a model (ADR 0016).
var heavy = []string{
	"github.com/nats-io/nats-server/v2", "github.com/hashicorp/raft", "go.etcd.io/bbolt", "github.com/prometheus/client_golang",
	"google.golang.org/protobuf", "github.com/apache/arrow-go/v18", "github.com/gomlx",
	"github.com/google/go-containerregistry", module + "/internal/provision/image",
	"github.com/aws", "golang.org/x/oauth2", "cloud.google.com",
	module + "/examples",
}

// TestUserProgram checks that a user's program imports no coordinator-only code, and no C code, which would require
// external linking.
func TestUserProgram(t *testing.T) {
	files(t) // invalidates go test's cached result when the source changes
	cmd := exec.Command("go", "list", "-deps", "-json=ImportPath,Standard,CgoFiles", ".")
	cmd.Dir, cmd.Env = root, append(os.Environ(), "CGO_ENABLED=1")
	out, err := cmd.Output()
	if err != nil {
		t.Fatal(err)
	}
	n := 0
	for dec := json.NewDecoder(bytes.NewReader(out)); dec.More(); n++ {
		var p struct {
			ImportPath string
			Standard   bool
			CgoFiles   []string
		}
		if err := dec.Decode(&p); err != nil {
			t.Fatal(err)
		}
		if withinAny(p.ImportPath, heavy) || p.ImportPath == module+"/internal/daemon" {
			t.Errorf("a user's program imports %s: give it to programs in cmd/ that need it, as cli.Daemons", p.ImportPath)
		}
		if !p.Standard && len(p.CgoFiles) > 0 {
			t.Errorf("a user's program imports %s, which has C code", p.ImportPath)
		}
	}
	if n == 0 {
		t.Error("go list named no package")
	}
}

// TestDeadCode checks that nothing in a user's program looks up methods by names computed at run time, as text/template
// does. One such call makes the linker keep every method of every type.
func TestDeadCode(t *testing.T) {
	if named := reflected(t, ownProgram(t)); len(named) > 0 {
		t.Errorf("these look up methods by name, for which a user's program has all methods of all types: %v", named)
	}
	template := filepath.Join(t.TempDir(), "main.go")
	text := "package main\n\nimport (\n\t\"io\"\n\t\"text/template\"\n)\n\nfunc main() { _ = template.New(\"\").Execute(io.Discard, nil) }\n"
	if err := os.WriteFile(template, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	if len(reflected(t, template)) == 0 {
		t.Error("the linker does not tell that text/template looks up methods by name")
	}
}

// ownProgram returns the source that drey init writes.
func ownProgram(t *testing.T) string {
	text, err := os.ReadFile(filepath.Join(root, "internal/cli/skeleton/main.go.txt"))
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), "main.go")
	if err := os.WriteFile(path, text, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// reflected returns the functions of a program that look up methods by name, according to the linker.
func reflected(t *testing.T, source string) []string {
	t.Helper()
	cmd := exec.Command("go", "build", "-o", filepath.Join(t.TempDir(), "program"), "-ldflags=-s -w -dumpdep", source)
	cmd.Dir = root
	var told bytes.Buffer
	cmd.Stderr = &told
	if err := cmd.Run(); err != nil {
		t.Fatalf("%v\n%.2000s", err, told.String())
	}
	var out []string
	for line := range strings.Lines(told.String()) { // lines read: symbol -> its dependency, with annotations
		if _, needs, _ := strings.Cut(line, " -> "); strings.Contains(needs, "<ReflectMethod>") {
			out = append(out, strings.TrimSpace(needs))
		}
	}
	return out
}
