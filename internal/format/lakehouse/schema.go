package lakehouse

// This file reads a Delta table's schema and its files' partition values. The sections Schema Serialization Format and
// Consistency Between Table Metadata and Data Files of PROTOCOL.md define them.

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
)

// Field is a column of a Delta table.
type Field struct {
	Name string `json:"name"`
	// Type is Delta's name of a primitive type, such as long or decimal(10,2), or else array, map or struct.
	Type        string `json:"type"`
	IsPartition bool   `json:"partition,omitempty"`
}

// Part is a data file of a Delta table.
type Part struct {
	Index int `json:"index"`           // in the list of the selected files
	Depth int `json:"depth,omitempty"` // the number of folders between the table's and the file
	// Values has the value of each partition column, where "" is null. It is nil for a file that was selected by itself.
	Values map[string]string `json:"values,omitempty"`
}

// schemaField is a column as the log describes it.
type schemaField struct {
	Name     string
	Type     any // a name, or an object for a nested type
	Metadata struct {
		PhysicalName string `json:"delta.columnMapping.physicalName"`
	}
}

func (f schemaField) typeName() string {
	kind := f.Type
	if nested, ok := kind.(map[string]any); ok {
		kind = nested["type"]
	}
	name, _ := kind.(string)
	return name
}

// columns returns the table's columns, or why they can't be read from its files. A log without a schema gives none.
func (m *metaData) columns() (columns []Field, problem string) {
	if m.SchemaString == "" {
		return nil, ""
	}
	var schema struct{ Fields []schemaField }
	if err := json.Unmarshal([]byte(m.SchemaString), &schema); err != nil {
		return nil, fmt.Sprintf("the schema in its log is damaged (%v)", err)
	}
	if m.mapsColumns(schema.Fields) {
		return nil, "its files have other column names than the table (column mapping)"
	}
	for _, f := range schema.Fields {
		if f.typeName() != "void" { // the protocol recommends dropping these
			columns = append(columns, Field{Name: f.Name, Type: f.typeName()})
		}
	}
	for _, name := range m.PartitionColumns {
		i := slices.IndexFunc(columns, func(f Field) bool { return strings.EqualFold(f.Name, name) })
		if i < 0 {
			return nil, fmt.Sprintf("its schema lacks its partition column %s", name)
		}
		columns[i].IsPartition = true
	}
	return columns, ""
}

// mapsColumns reports whether a column may have another name in the files than in the table.
func (m *metaData) mapsColumns(fields []schemaField) bool {
	switch strings.ToLower(m.Configuration["delta.columnMapping.mode"]) {
	case "", "none":
		return false
	case "name":
		return slices.ContainsFunc(fields, func(f schemaField) bool { return f.Metadata.PhysicalName != f.Name })
	}
	return true
}

// part describes the live file of a name, which has the given index in a selection.
func (t *table) part(name string, index int, kind Kind) Part {
	p := Part{Index: index, Depth: strings.Count(name, "/")}
	for _, f := range t.columns {
		if !f.IsPartition || kind == File {
			continue
		}
		p.Values = with(p.Values, f.Name, partitionValue(t.live[name].partitionValues, f.Name))
	}
	return p
}

// partitionValue looks a column up. Delta ignores the case of column names.
func partitionValue(values map[string]string, column string) string {
	value := ""
	for name, text := range values {
		if strings.EqualFold(name, column) {
			value = max(value, text) // whatever the order of the map
		}
	}
	return value
}
