package tracer

import (
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/model"
)

// column is the wire form of a data column.
type column struct {
	Name    string    `json:"name"`
	Problem *string   `json:"problem,omitempty"` // why it is unusable; the only other field unless Missing
	Missing bool      `json:"missing,omitempty"` // some elements are missing; the rest are included
	Shape   []int     `json:"shape"`
	Kind    string    `json:"kind,omitempty"` // f64, i64, bool or text, "" for no elements
	Blob    int       `json:"blob"`           // holds the elements, unless they are text
	Text    []string  `json:"text,omitempty"`
	Called  []string  `json:"called,omitempty"`
	Groups  []string  `json:"groups,omitempty"`
	Done    string    `json:"done,omitempty"`
	Words   [2]string `json:"words"`
	Place   *int      `json:"place,omitempty"` // for requestPlace
	Note    string    `json:"note,omitempty"`
	About   string    `json:"about,omitempty"`
	NaN     *string   `json:"nan,omitempty"` // model.Array.NotNumber

	Categories []string `json:"categories,omitzero"`
	Ordinal    bool     `json:"ordinal,omitempty"`
	Bytewise   bool     `json:"bytewise,omitempty"`
	Spelled    *int     `json:"spelled,omitempty"` // for requestSpelled

	Declared *dataset.Declaration `json:"declared,omitempty"`
}

// addData adds data to a message.
func (c *conn) addData(m *message, data model.Data) {
	plain := data.Plain()
	for _, name := range slices.Sorted(maps.Keys(plain)) {
		err, _ := plain[name].(error)
		gaps, missing := plain[name].(*model.MissingError)
		if err != nil && !missing {
			m.Data = append(m.Data, column{Name: name, Problem: textOf(err)})
			continue
		}
		var a model.Array
		if missing {
			a = gaps.Known
		} else {
			a = plain[name].(model.Array)
		}
		out := column{Name: name, Problem: textOf(err), Missing: missing, Shape: a.Shape, Text: a.Text, Called: a.Called,
			Groups: a.Groups, Words: a.Words, Note: a.Note, About: a.About, NaN: textOf(a.NotNumber)}
		out.Categories, out.Ordinal, out.Bytewise, out.Declared = a.Categories, a.Ordinal, a.Bytewise, a.Declared
		if a.Done != nil {
			out.Done = a.Done.String()
		}
		c.register(&out, a)
		switch {
		case a.F64 != nil:
			b := make([]byte, 0, 8*len(a.F64))
			for _, x := range a.F64 {
				b = binary.LittleEndian.AppendUint64(b, math.Float64bits(x))
			}
			out.Kind, out.Blob = "f64", m.addBlob(b)
		case a.I64 != nil:
			b := make([]byte, 0, 8*len(a.I64))
			for _, x := range a.I64 {
				b = binary.LittleEndian.AppendUint64(b, uint64(x))
			}
			out.Kind, out.Blob = "i64", m.addBlob(b)
		case a.Bool != nil:
			b := make([]byte, len(a.Bool))
			for i, x := range a.Bool {
				if x {
					b[i] = 1
				}
			}
			out.Kind, out.Blob = "bool", m.addBlob(b)
		}
		m.Data = append(m.Data, out)
	}
}

// register records the callbacks of an array that is being sent, so that the other process can call them by key.
func (c *conn) register(out *column, a model.Array) {
	if a.Place != nil {
		key := len(c.places)
		c.places, out.Place = append(c.places, a.Place), &key
	}
	if a.Spelled != nil {
		key := len(c.spellers)
		c.spellers, out.Spelled = append(c.spellers, a.Spelled), &key
	}
}

func textOf(err error) *string {
	if err == nil {
		return nil
	}
	text := err.Error()
	return &text
}

func errorOf(text *string) error {
	if text == nil {
		return nil
	}
	return errors.New(*text)
}

// data returns the data of a message.
func (c *conn) data(m *message) (model.Data, error) {
	data := model.Data{}
	for i := range m.Data {
		x := &m.Data[i]
		if x.Problem != nil && !x.Missing {
			data[x.Name] = errorOf(x.Problem)
			continue
		}
		a := model.Array{Shape: x.Shape, Text: x.Text, Called: x.Called, Groups: x.Groups, Words: x.Words, Note: x.Note,
			About: x.About, NotNumber: errorOf(x.NaN), Declared: x.Declared}
		var err error
		if a.Done, err = model.ParseTransform(x.Done); err != nil {
			return nil, err
		}
		if x.Place != nil {
			a.Place = c.remotePlace(*x.Place)
		}
		if a.Categories, a.Ordinal, a.Bytewise = x.Categories, x.Ordinal, x.Bytewise; x.Spelled != nil {
			a.Spelled = c.remoteSpelled(*x.Spelled)
		}
		if err := x.elements(m, &a); err != nil {
			return nil, err
		}
		if data[x.Name] = a; x.Missing {
			data[x.Name] = &model.MissingError{Err: errorOf(x.Problem), Known: a}
		}
	}
	return data, nil
}

// elements decodes the numeric or boolean elements of a column.
func (x *column) elements(m *message, a *model.Array) error {
	if x.Kind == "" {
		return nil
	}
	b, err := m.blob(x.Blob)
	if err != nil {
		return err
	}
	switch x.Kind {
	case "f64":
		a.F64 = make([]float64, len(b)/8)
		for i := range a.F64 {
			a.F64[i] = math.Float64frombits(binary.LittleEndian.Uint64(b[8*i:]))
		}
	case "i64":
		a.I64 = make([]int64, len(b)/8)
		for i := range a.I64 {
			a.I64[i] = int64(binary.LittleEndian.Uint64(b[8*i:]))
		}
	case "bool":
		a.Bool = make([]bool, len(b))
		for i := range a.Bool {
			a.Bool[i] = b[i] != 0
		}
	default:
		return fmt.Errorf("column %q has unknown kind %s", x.Name, x.Kind)
	}
	return nil
}

// remoteSpelled returns a Spelled function that calls the other process.
func (c *conn) remoteSpelled(key int) func() ([]string, error) {
	return func() ([]string, error) {
		m, err := c.roundTrip(&message{Request: requestSpelled, Key: key})
		if err != nil {
			return nil, err
		}
		return m.Texts, nil
	}
}

// remotePlace returns a Place function that calls the other process.
func (c *conn) remotePlace(key int) func(int) string {
	return func(i int) string {
		m, err := c.roundTrip(&message{Request: requestPlace, Key: key, Index: i})
		if err != nil {
			return fmt.Sprintf("element %d", i)
		}
		return m.Text
	}
}
