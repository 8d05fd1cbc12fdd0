package lakehouse

// This file decodes the actions of a Delta log. In JSON each is an object. In Parquet each is a row, with a structure for each
// kind of action, of which one is not null.

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/format/parquet"
)

// action has the fields that say which files are a table's rows, and which columns it has.
type action struct {
	Add, Remove *fileAction
	Protocol    *protocol
	MetaData    *metaData
	Sidecar     *sidecar
}

type fileAction struct {
	fileID
	PartitionValues map[string]string // "" is null
}

// fileID identifies a logical file. It includes the vector, because a commit that deletes rows adds and removes the same
// path, in either order.
type fileID struct {
	Path           string // a URI, usually relative to the table
	DeletionVector deletionVector
}

// deletionVector identifies a set of deleted rows of a file. It is zero if there are none.
type deletionVector struct {
	StorageType, PathOrInlineDv string
	Offset                      int64
}

type protocol struct {
	MinReaderVersion int64
	ReaderFeatures   []string
}

type metaData struct {
	SchemaString     string
	PartitionColumns []string
	Configuration    map[string]string
}

type sidecar struct{ Path string }

func decodeJSONActions(content []byte, take func(action)) error {
	for d := json.NewDecoder(bytes.NewReader(content)); ; {
		var a action
		if err := d.Decode(&a); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		take(a)
	}
}

// maxGroupValues is a resource bound on the values of a column in one row group of a checkpoint, which has a row for each file
// of the table.
const maxGroupValues = 1 << 24

// actionRow is an action that is being assembled from its columns.
type actionRow struct {
	action
	configuration, partitionValues textMap
}

// textMap holds the keys and the values of a map, by position. A null value is absent.
type textMap struct{ keys, values map[int]string }

func (m *textMap) addKey(x scalar)   { m.keys = with(m.keys, x.position, x.text) }
func (m *textMap) addValue(x scalar) { m.values = with(m.values, x.position, x.text) }

func (m *textMap) joined() (out map[string]string) {
	for position, key := range m.keys {
		out = with(out, key, m.values[position])
	}
	return out
}

// scalar is a value of a leaf column.
type scalar struct {
	text     string
	number   int64
	position int // in its list or map
}

// actionFields stores the value of each leaf column that is read, by its fieldName.
var actionFields = map[string]func(*actionRow, scalar){
	"add.path":                          func(r *actionRow, x scalar) { orNew(&r.Add).Path = x.text },
	"add.deletionVector.storageType":    func(r *actionRow, x scalar) { orNew(&r.Add).DeletionVector.StorageType = x.text },
	"add.deletionVector.pathOrInlineDv": func(r *actionRow, x scalar) { orNew(&r.Add).DeletionVector.PathOrInlineDv = x.text },
	"add.deletionVector.offset":         func(r *actionRow, x scalar) { orNew(&r.Add).DeletionVector.Offset = x.number },
	"sidecar.path":                      func(r *actionRow, x scalar) { orNew(&r.Sidecar).Path = x.text },
	"protocol.minReaderVersion":         func(r *actionRow, x scalar) { orNew(&r.Protocol).MinReaderVersion = x.number },
	"protocol.readerFeatures": func(r *actionRow, x scalar) {
		p := orNew(&r.Protocol)
		p.ReaderFeatures = append(p.ReaderFeatures, x.text)
	},
	"metaData.schemaString": func(r *actionRow, x scalar) { orNew(&r.MetaData).SchemaString = x.text },
	"metaData.partitionColumns": func(r *actionRow, x scalar) {
		m := orNew(&r.MetaData)
		m.PartitionColumns = append(m.PartitionColumns, x.text)
	},
	"metaData.configuration.key":   func(r *actionRow, x scalar) { r.configuration.addKey(x) },
	"metaData.configuration.value": func(r *actionRow, x scalar) { r.configuration.addValue(x) },
	"add.partitionValues.key":      func(r *actionRow, x scalar) { r.partitionValues.addKey(x) },
	"add.partitionValues.value":    func(r *actionRow, x scalar) { r.partitionValues.addValue(x) },
}

// orNew returns *p, which it allocates if it is nil.
func orNew[T any](p **T) *T {
	if *p == nil {
		*p = new(T)
	}
	return *p
}

// with sets a key of a map, which may be nil.
func with[K comparable](m map[K]string, key K, value string) map[K]string {
	if m == nil {
		m = map[K]string{}
	}
	m[key] = value
	return m
}

// fieldName returns the path of a leaf without the groups that encode a list or a map, whose names depend on the writer.
func fieldName(l parquet.Leaf) string {
	if l.MaxRep == 0 || len(l.Path) < 2 {
		return strings.Join(l.Path, ".")
	}
	name := l.Path[0] + "." + l.Path[1]
	if last := l.Path[len(l.Path)-1]; last == "key" || last == "value" {
		name += "." + last
	}
	return name
}

// decodeParquetActions skips remove actions. A column that the file lacks is null.
func decodeParquetActions(content []byte, take func(action)) error {
	f, err := parquet.Open(bytes.NewReader(content), int64(len(content)))
	if err != nil {
		return err
	}
	for group := range f.Groups {
		rows := map[int]*actionRow{}
		for leaf, l := range f.Leaves {
			store := actionFields[fieldName(l)]
			if store == nil {
				continue
			}
			err := readScalars(f, group, leaf, func(row int, x scalar) {
				if rows[row] == nil {
					rows[row] = new(actionRow)
				}
				store(rows[row], x)
			})
			if err != nil {
				return fmt.Errorf("column %s: %w", fieldName(l), err)
			}
		}
		for _, row := range slices.Sorted(maps.Keys(rows)) {
			take(rows[row].complete())
		}
	}
	return nil
}

func (r *actionRow) complete() action {
	if r.MetaData != nil {
		r.MetaData.Configuration = r.configuration.joined()
	}
	if r.Add != nil {
		r.Add.PartitionValues = r.partitionValues.joined()
	}
	return r.action
}

// readScalars calls take with the values of a column chunk that are not null, and with their rows in the group.
func readScalars(f *parquet.File, group, leaf int, take func(row int, x scalar)) error {
	l := &f.Leaves[leaf]
	if l.Type != parquet.ByteArray && l.Type != parquet.Int32 && l.Type != parquet.Int64 {
		return fmt.Errorf("it has the type %s", l.Type)
	}
	if n := f.Groups[group].Chunks[leaf].Values; n > maxGroupValues {
		return fmt.Errorf("a row group has %d values, and the limit is %d", n, maxGroupValues)
	}
	row, position := -1, 0
	return f.Read(group, leaf, func(p *parquet.Page) error {
		next := 0 // of the page's values
		for i := range max(p.N, len(p.Def)) {
			position++
			if p.Rep == nil || p.Rep[i] == 0 {
				row, position = row+1, 0
			}
			if p.Def != nil && int(p.Def[i]) != l.MaxDef {
				continue
			}
			x := scalar{position: position}
			switch l.Type {
			case parquet.Int32:
				x.number = int64(int32(binary.LittleEndian.Uint32(p.Fixed[4*next:])))
			case parquet.Int64:
				x.number = int64(binary.LittleEndian.Uint64(p.Fixed[8*next:]))
			default:
				x.text = string(p.Text(next))
			}
			take(row, x)
			next++
		}
		return nil
	})
}
