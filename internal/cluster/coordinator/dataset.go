package coordinator

import (
	"bytes"
	"slices"
	"strings"
)

// KeepData registers a data set under a name, which cannot be reused until the data set is dropped.
type KeepData struct {
	Name    RunID // same syntax as a run's name
	Content []byte
}

// DropData unregisters a data set.
type DropData struct{ Name RunID }

// DataSet is a data set stored on the cluster. Content is an opaque list of its objects.
type DataSet struct {
	Name    RunID
	Content []byte
}

// MaxDataSets is the maximum number of data sets.
const MaxDataSets = 1 << 12

func (m *Machine) dataIndex(name RunID) (int, bool) {
	return slices.BinarySearchFunc(m.data, name, func(s DataSet, name RunID) int { return strings.Compare(string(s.Name), string(name)) })
}

func (m *Machine) keepData(x *KeepData) Result {
	i, ok := m.dataIndex(x.Name)
	switch {
	case !validName(string(x.Name)):
		return reject(Invalid, "%q is not a valid data set name: want 1 to %d letters, digits, '-' and '_'", x.Name, MaxName)
	case ok && bytes.Equal(m.data[i].Content, x.Content):
		return reject(Duplicate, "data set %s was put before", x.Name)
	case ok:
		return reject(Invalid, "there is another data set %s: remove it first, or choose another name", x.Name)
	case len(m.data) == MaxDataSets:
		return reject(Invalid, "there are %d data sets, which is the most: remove some", MaxDataSets)
	}
	m.data = slices.Insert(m.data, i, DataSet{x.Name, x.Content})
	return Result{}
}

func (m *Machine) dropData(x *DropData) Result {
	i, ok := m.dataIndex(x.Name)
	if !ok {
		return reject(NotFound, "no data set %s", x.Name)
	}
	m.data = slices.Delete(m.data, i, i+1)
	return Result{}
}

// Data returns the data sets, sorted by name.
func (m *Machine) Data() []DataSet { return slices.Clone(m.data) }

func (*KeepData) kind() kind { return kindKeepData }
func (*DropData) kind() kind { return kindDropData }

func (x *KeepData) code(c *coder) {
	c.run(&x.Name)
	c.Bytes(&x.Content, MaxManifest)
}

func (x *DropData) code(c *coder) { c.run(&x.Name) }

func (s *DataSet) code(c *coder) {
	c.run(&s.Name)
	c.Bytes(&s.Content, MaxManifest)
}
