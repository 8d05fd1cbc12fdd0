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

// This is the package as drey builds it into a program whose model it samples itself (drey run DIR): Main hands the model over. What else the
// package has isn't there, and a program that uses it is built whole.

// ReadData reads a data file by its name's ending.
func ReadData(path string) (Data, error) { return tracer.ReadData(path, nil) }

// ParseData reads the content of a data file; name tells its kind as for ReadData.
func ParseData(name string, content []byte) (Data, error) {
	return tracer.ReadData(name, append([]byte{}, content...))
}

// run is Main for a function that is given once more, for its name.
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
