package source

import (
	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/pkg/model"
)

// ReadData reads a data file as the input of a model.
func ReadData(path string, how datafile.Options) (model.Data, error) {
	columns, err := how.Read(path)
	if err != nil {
		return nil, err
	}
	return fitted.DataOf(path, columns)
}

// ParseData is ReadData for a file's content. The extension of name gives the format.
func ParseData(name string, content []byte) (model.Data, error) {
	columns, err := datafile.Parse(name, content)
	if err != nil {
		return nil, err
	}
	return shards.DataOf(columns), nil
}
