package arviz

import (
	"bufio"
	"io"

	"github.com/drey-sampler/drey/internal/store"
)

// GroupLayout says where WriteRaw put the variables of a group.
type GroupLayout struct {
	Variables []VariableLayout    `json:"variables"`
	Coords    map[string][]string `json:"coords,omitempty"`
}

// VariableLayout describes a variable. It has either Texts, or elements of type DType from Offset on.
type VariableLayout struct {
	Name       string      `json:"name"`
	Shape      []int       `json:"shape"`
	Dims       []string    `json:"dims"`
	ModelDims  []string    `json:"model_dims"`
	DType      store.DType `json:"dtype,omitempty"`
	ModelDType store.DType `json:"model_dtype,omitempty"`
	Offset     int64       `json:"offset"`
	Texts      []string    `json:"texts,omitzero"`
}

// rawAlignment is that of arrays in .npy files, which suits any SIMD instruction.
const rawAlignment = 64

// WriteRaw writes the elements of all variables one after another, so that a reader can map them into memory without
// a library, and returns their layout by group.
func WriteRaw(w io.Writer, groups []Group) (map[string]GroupLayout, error) {
	buffered := bufio.NewWriterSize(w, 1<<16)
	out, layouts := &countingWriter{w: buffered}, map[string]GroupLayout{}
	for _, g := range groups {
		layout := GroupLayout{Variables: []VariableLayout{}, Coords: g.Coords}
		for _, v := range g.Variables {
			if _, err := out.Write(make([]byte, -out.n&(rawAlignment-1))); err != nil {
				return nil, err
			}
			layout.Variables = append(layout.Variables, VariableLayout{
				Name: v.Name, Shape: append([]int{}, v.Shape...), Dims: append([]string{}, v.Dims...),
				ModelDims: append([]string{}, v.ModelDims...), DType: v.DType, ModelDType: v.ModelDType,
				Offset: out.n, Texts: v.Texts,
			})
			if v.Texts == nil {
				if err := v.Write(out); err != nil {
					return nil, err
				}
			}
		}
		layouts[g.Name] = layout
	}
	return layouts, buffered.Flush()
}

type countingWriter struct {
	w io.Writer
	n int64
}

func (c *countingWriter) Write(b []byte) (int, error) {
	n, err := c.w.Write(b)
	c.n += int64(n)
	return n, err
}
