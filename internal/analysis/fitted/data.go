package fitted

import (
	"errors"
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/pkg/model"
)

// DataOf converts the columns of the named file to the input of a model. A table without rows is an error.
func DataOf(name string, columns datafile.Columns) (model.Data, error) {
	hasRows := func(c datafile.Column) bool { return c.Err != nil || len(c.Shape) == 0 || c.Shape[0] > 0 }
	read := slices.DeleteFunc(slices.Clone(columns), func(c datafile.Column) bool { return errors.Is(c.Err, datafile.ErrSkipped) })
	if len(read) > 0 && !slices.ContainsFunc(read, hasRows) {
		return nil, fmt.Errorf("%s has columns, but no rows", name)
	}
	return shards.DataOf(columns), nil
}
