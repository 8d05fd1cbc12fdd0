package cmdstan

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strings"

	"github.com/drey-sampler/drey/internal/system/desktop"
)

// The version of CmdStan whose interface this package implements.
const (
	major, minor, patch = "2", "39", "0"
	version             = major + "." + minor + "." + patch
)

// makefile is the file by which clients recognize a CmdStan installation, and with which they build models.
const makefile = `# drey stands in for CmdStan here: drey stan install wrote this folder.
CMDSTAN_VERSION := ` + version + `

-include make/local
ifeq ($(OS),Windows_NT)
EXE := .exe
endif

%$(EXE): %.stan
	@bin/make$(EXE) $(if $(STAN_THREADS),STAN_THREADS=true) $(if $(USER_HEADER),USER_HEADER=true) $(STANCFLAGS) '$@'

print-%:
	@echo $* = $($*)

.PHONY: build clean clean-all
build clean clean-all:
	@:
`

// Install creates or updates a directory that clients accept as a CmdStan installation. drey is the path of the
// executable that its tools call. It returns whose defaults apply. If o names none, an existing installation keeps its
// own, and a new one gets drey's.
func Install(dir, drey string, o Options) (defaults string, err error) {
	if old, err := readTool(filepath.Join(dir, "bin", "make"+exeSuffix())); err == nil {
		o.Defaults = cmp.Or(o.Defaults, old.Defaults, StanDefaults)
	}
	o.Defaults = cmp.Or(o.Defaults, DreyDefaults)
	return o.Defaults, install(dir, tool{Drey: drey, Options: o, Copies: runtime.GOOS == "windows"})
}

func install(dir string, t tool) error {
	there, err := desktop.ReadDir(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	first, _, _ := strings.Cut(makefile, "\n")
	if old, _ := os.ReadFile(filepath.Join(dir, "makefile")); len(there) > 0 && !strings.HasPrefix(string(old), first) {
		return fmt.Errorf("%s has other files, such as %s: choose a new directory", dir, there[0].Name())
	}
	err = errors.Join(os.MkdirAll(filepath.Join(dir, "bin"), 0o755), os.MkdirAll(filepath.Join(dir, "make"), 0o755))
	if err == nil {
		err = os.WriteFile(filepath.Join(dir, "makefile"), []byte(makefile), 0o644)
	}
	if err == nil {
		err = writeExample(filepath.Join(dir, "examples", "bernoulli"))
	}
	tools := []string{"make", "stanc", "stansummary", "diagnose"}
	if t.Copies {
		tools = append(tools, "mingw32-make") // the name that cmdstanpy uses on Windows
	}
	for _, name := range tools {
		if t.Kind = strings.TrimPrefix(name, "mingw32-"); err == nil {
			err = t.write(filepath.Join(dir, "bin", name+exeSuffix()))
		}
	}
	return err
}

// writeExample writes the Bernoulli example, which the clients' tutorials load from the CmdStan directory.
func writeExample(dir string) error {
	const program = "data {\n  int<lower=0> N;\n  array[N] int<lower=0, upper=1> y;\n}\nparameters {\n  real<lower=0, upper=1> theta;\n}\nmodel {\n  y ~ bernoulli(theta);\n}\n"
	return errors.Join(os.MkdirAll(dir, 0o755), os.WriteFile(filepath.Join(dir, "bernoulli.stan"), []byte(program), 0o644),
		os.WriteFile(filepath.Join(dir, "bernoulli.data.json"), []byte(`{"N": 10, "y": [0, 1, 0, 0, 0, 0, 0, 0, 0, 1]}`+"\n"), 0o644))
}

// exeSuffix returns the file name extension of executables.
func exeSuffix() string {
	if runtime.GOOS == "windows" {
		return ".exe"
	}
	return ""
}

// make builds models, which only means checking them and writing their executables. It also accepts the arguments of
// GNU make, for machines that lack it.
func (c *invocation) make(args []string) error {
	model := c.tool
	model.Kind = "model"
	var flags, targets []string
	for _, word := range args {
		name, value, sets := strings.Cut(word, "=")
		switch name = strings.Trim(name, " +:"); {
		case strings.HasPrefix(word, "-"):
			flags = append(flags, word)
		case name == "STANCFLAGS":
			for flag := range strings.SplitSeq(value, " --") {
				flags = append(flags, "--"+strings.ReplaceAll(strings.Trim(flag, " -"), "'", ""))
			}
		case name == "STAN_THREADS":
			model.Threads = true
		case name == "USER_HEADER":
			return errors.New("drey compiles no C++: write the functions of the header in Stan's language")
		case strings.HasPrefix(word, "print-"):
			c.printf("%s = \n", strings.TrimPrefix(word, "print-"))
		case !sets && word != "build" && !strings.HasPrefix(word, "clean"):
			targets = append(targets, word)
		}
	}
	for _, target := range targets {
		source := strings.TrimSuffix(target, exeSuffix()) + ".stan"
		p, _, err := readProgram(source, flags)
		if err != nil {
			return err
		}
		c.warn(p, source, flags)
		model.Name, model.Text = strings.TrimSuffix(filepath.Base(source), ".stan")+"_model", p.Text()
		if err := model.write(target); err != nil {
			return err
		}
	}
	return nil
}
