//go:build dreytrace

package drey

import (
	"fmt"
	"os"
	"runtime/debug"

	"github.com/drey-sampler/drey/internal/frontend/golang/tracer"
	"github.com/drey-sampler/drey/internal/version/build"
	"github.com/drey-sampler/drey/pkg/model"
)

// With the tag dreytrace, this file replaces most of the package. drey run DIR builds a user's program so, and Main
// then only hands the model over to drey. A program that uses more of the package is built without the tag.

// sampler is the type of a setting that no option of this build changes.
type sampler func()

// ReadData reads a data file in the format that its extension names.
func ReadData(path string) (Data, error) { return tracer.ReadData(path, nil) }

// ParseData is ReadData for the content of a file.
func ParseData(name string, content []byte) (Data, error) {
	return tracer.ReadData(name, append([]byte{}, content...))
}

// run implements Main. fn is the function behind f, and supplies the model's name.
func run(f model.Function, fn any, options []Option) {
	s, err := newSettings(options)
	f = f.WithGuide(s.guide)
	d := &tracer.Description{Protocol: tracer.Protocol, Drey: build.Drey(), Program: programName(), Data: f.Data()}
	if err == nil {
		s.name, err = s.modelName(fn)
	}
	if err != nil {
		d.Problem = err.Error()
	}
	if info, ok := debug.ReadBuildInfo(); ok && info.Path != "command-line-arguments" {
		d.ImportPath = info.Path
	}
	d.Model, d.Precision, d.DataFile, d.DataFunc = s.name, s.precision, s.file, s.load != nil && s.file == ""
	d.SetRun(s.config)
	if err := tracer.Serve(d, f, s.load); err != nil {
		fmt.Fprintf(os.Stderr, "%s: %v\n", programName(), err)
		os.Exit(1)
	}
	os.Exit(0)
}
