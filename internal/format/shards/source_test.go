package shards

import (
	"encoding/json"
	"reflect"
	"testing"

	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// TestEncodingTravels: after a round trip through JSON, an encoding converts each part as Bind converts all rows, although
// no part has all the levels, the mean or the first date.
func TestEncodingTravels(t *testing.T) {
	path := written(t,
		"a.csv", "Shop,price,day,u,v,y\nLinz,2,2024-03-05,1,2,1\nGraz,4,2024-03-06,3,4,\n",
		"b.csv", "Shop,price,day,u,v,y\nWien,9,2024-03-01,5,6,0\nGraz,1,2024-03-09,7,9,1\n")
	fields := []dataset.Field{
		{Name: "shop", Kind: dataset.Groups, Index: "shops"}, {Name: "shops", Kind: dataset.Count},
		{Name: "price", Scaling: dataset.Scaling{Log: true, Centre: true, Scale: true}},
		{Name: "day", Scaling: dataset.Scaling{Date: true}},
		{Name: "X", Columns: []string{"u", "v"}, Scaling: dataset.Scaling{Centre: true}}, {Name: "y", Kind: dataset.Partial},
	}
	whole, err := dataset.Bind(fields, dataAt(t, path), tensor.F64)
	if err != nil {
		t.Fatal(err)
	}
	table, err := datafile.Options{}.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	bound, err := dataset.BindParts(fields, PartsOf(table), tensor.F64)
	if err != nil {
		t.Fatal(err)
	}
	text, err := json.Marshal(bound.Encoding(tensor.F64))
	if err != nil {
		t.Fatal(err)
	}
	var e dataset.Encoding
	if err := json.Unmarshal(text, &e); err != nil {
		t.Fatal(err)
	}
	got, want := map[string][]byte{}, map[string][]byte{}
	for i := range table.Rows() {
		columns, err := e.Part(PartsOf(table), i)
		if err != nil {
			t.Fatal(err)
		}
		for _, c := range columns {
			got[c.Name] = append(got[c.Name], c.Bytes...)
		}
	}
	for _, c := range whole.Columns {
		want[c.Name] = c.Bytes
	}
	if len(want) != 5 || !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
