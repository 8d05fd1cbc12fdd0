package dreyfile

import (
	"archive/zip"
	"errors"
)

// Labels is what a program file says about its data besides their values.
type Labels struct {
	Coords   map[string][]string // by dimension
	Dims     map[string][]string // by column, for those that name their dimensions
	DTypes   map[string]string   // by column
	Constant map[string]bool     // by column: it is constant data even if a site observes the same values
}

// ReadLabels reads only the manifest of a program file.
func ReadLabels(path string) (l Labels, err error) {
	z, err := zip.OpenReader(path)
	if err != nil {
		return l, err
	}
	defer func() { err = errors.Join(err, z.Close()) }()
	a := archive{}
	for _, f := range z.File {
		a[f.Name] = f
	}
	text, err := a.read(manifestName, maxManifest)
	if err != nil {
		return l, err
	}
	m, err := parseManifest(text)
	if err != nil {
		return l, err
	}
	l = Labels{Coords: m.Coords, Dims: map[string][]string{}, DTypes: map[string]string{}, Constant: map[string]bool{}}
	for _, c := range m.Columns {
		l.Dims[c.Name], l.DTypes[c.Name], l.Constant[c.Name] = c.Dims, c.DType, c.Constant
	}
	return l, nil
}
