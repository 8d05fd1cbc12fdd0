package prepared

import (
	"bytes"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/transportmap"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// storedMap returns the transport map of a stored run. A map reads the model's columns by name, and those of a Stan
// program are numbered differently by each version's compiler. Where they differ, the map gets the run's own copies.
func (p *Sampler) storedMap() (*transportmap.Map, error) {
	m, err := transportmap.Decode(p.Config.Map.Text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", store.TransportFile, err)
	}
	read := m.ModelColumns()
	if p.Model.Language != model.Stan || len(read) == 0 {
		return m, nil
	}
	path := filepath.Join(p.Config.StoredIn, store.DataFile)
	stored, err := datafile.Read(path)
	if err != nil {
		return nil, err
	}
	for _, param := range read {
		i := slices.IndexFunc(stored, func(c datafile.Column) bool {
			return c.Name == param.Name && len(c.F64)+len(c.I64) == tensor.NumElements(param.Shape)
		})
		if i < 0 {
			return nil, fmt.Errorf("%s lacks the column %s, which the transport map reads: restore it from a copy", path, param.Name)
		}
		x := stored[i].F64
		for _, n := range stored[i].I64 {
			x = append(x, float64(n))
		}
		was := model.ColumnOf(param.Name, tensor.ArrayOf(param.DType, param.Shape, x))
		if !slices.ContainsFunc(p.Model.Columns, func(c model.Column) bool {
			return c.Name == was.Name && slices.Equal(c.Shape, was.Shape) && bytes.Equal(c.Bytes, was.Bytes)
		}) {
			m.Embed(was)
		}
	}
	return m, nil
}
