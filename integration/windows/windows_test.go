package windows

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/require"
)

var (
	enabled  = flag.Bool("windows", false, "build drey for Windows, and run it")
	prebuilt = flag.String("drey", "", "on Windows, the executable to test instead of building one")
	expected = flag.String("expect", "", "a JSON file with the result that each scenario must have")
)

// oldestWine is the first stable version with the system calls that Go 1.26 makes.
const oldestWine = 9

// TestWindows runs the scenarios on Windows. Elsewhere it runs them with this machine's build, and then starts itself
// under Wine to repeat them with the same results.
func TestWindows(t *testing.T) {
	switch {
	case !*enabled:
		t.Skip("skipped: builds drey for Windows, as make test-windows does: run that")
	case runtime.GOOS != "windows":
		testUnderWine(t)
	case *prebuilt != "":
		runScenarios(t, *prebuilt)
	default:
		runScenarios(t, build(t, "windows", "drey.exe", "build", "../../cmd/drey"))
	}
}

// runScenarios returns the result of each scenario, by name.
func runScenarios(t *testing.T, executable string) map[string]string {
	var want map[string]string
	if *expected != "" {
		if err := json.Unmarshal(read(t, *expected), &want); err != nil {
			t.Fatal(err)
		}
	}
	results := map[string]string{}
	for _, s := range scenarios {
		t.Run(s.name, func(t *testing.T) {
			got := s.run(newUser(t, executable))
			if results[s.name] = got; want != nil && got != want[s.name] {
				t.Errorf("the result is %q on Windows, and %q on the host", got, want[s.name])
			}
		})
	}
	return results
}

// unitTests are those of code that differs on Windows, by package.
var unitTests = map[string]string{
	"internal/engine/native":  "TestCode",
	"internal/store":          "TestReplaceOpenFile",
	"internal/system/freemem": "TestReported",
	"internal/text/screen":    "TestNoReader",
}

func testUnderWine(t *testing.T) {
	wine := startWine(t)
	results, err := json.Marshal(runScenarios(t, build(t, runtime.GOOS, "drey", "build", "../../cmd/drey")))
	file := filepath.Join(t.TempDir(), "results.json")
	if err := errors.Join(err, os.WriteFile(file, results, 0o644)); err != nil {
		t.Fatal(err)
	}
	test := func(t *testing.T, pkg string, args ...string) {
		out, err := wine(append([]string{build(t, "windows", "test.exe", "test", "-c", pkg), "-test.v"}, args...)...)
		if t.Logf("%s", out); err != nil {
			t.Error(err)
		}
	}
	t.Run("wine", func(t *testing.T) {
		drey := build(t, "windows", "drey.exe", "build", "../../cmd/drey")
		test(t, ".", "-test.timeout=20m", "-windows", "-drey=Z:"+drey, "-expect=Z:"+file) // Wine's drive Z is the root
	})
	for pkg, name := range unitTests {
		t.Run(name, func(t *testing.T) { test(t, "../../"+pkg, "-test.run=^"+name+"$") })
	}
}

// build runs a go command for a system, and returns the path of the executable.
func build(t *testing.T, system, name, command string, args ...string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	cmd := exec.Command("go", append([]string{command, "-o", path}, args...)...)
	cmd.Env = append(os.Environ(), "GOOS="+system, "CGO_ENABLED=0")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("go %s: %v\n%s", command, err, out)
	}
	return path
}

// startWine creates a Windows installation that lasts as long as the test, and returns a function that runs a program
// in it.
func startWine(t *testing.T) func(args ...string) ([]byte, error) {
	wine := findWine(t)
	dir := t.TempDir()
	// The overrides keep Wine from offering to download .NET and a browser, and from writing to the user's desktop.
	env := append(os.Environ(), "WINEPREFIX="+filepath.Join(dir, "prefix"), "WINEDEBUG=-all", "LC_ALL=C.UTF-8",
		"WINEDLLOVERRIDES=mscoree,mshtml,winemenubuilder.exe=")
	run := func(program string, args ...string) ([]byte, error) {
		out, err := os.CreateTemp(dir, "output") // Wine's services would inherit a pipe, and keep it open
		if err != nil {
			return nil, err
		}
		cmd := exec.Command(program, args...)
		cmd.Env, cmd.Stdout, cmd.Stderr = env, out, out
		err = errors.Join(cmd.Run(), out.Close())
		text, readErr := os.ReadFile(out.Name())
		return text, errors.Join(err, readErr)
	}
	t.Cleanup(func() { // ends the processes of this prefix; fails if there are none
		_, _ = run(wine+"server", "--kill")
		_, _ = run(wine+"server", "--wait")
	})
	if out, err := run(wine, "wineboot", "--init"); err != nil {
		t.Fatalf("wineboot: %v\n%s", err, out)
	}
	return func(args ...string) ([]byte, error) { return run(wine, args...) }
}

// findWine returns the Wine that setup.sh has unpacked, or the system's if it is recent enough.
func findWine(t *testing.T) string {
	cache, _ := os.UserCacheDir() // without one, only the system's Wine is found
	for _, wine := range []string{filepath.Join(cache, "drey", "wine", "wine"), "wine"} {
		out, _ := exec.Command(wine, "--version").Output()
		var major int
		if _, err := fmt.Sscanf(string(out), "wine-%d", &major); err == nil && major >= oldestWine && runtime.GOARCH == "amd64" {
			return wine
		}
	}
	require.Skip(t, "wine", fmt.Sprintf("no Wine %d or later for amd64: install the packages wine and wine64, or run integration/windows/setup.sh", oldestWine))
	return ""
}
