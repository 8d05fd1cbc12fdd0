package api

import (
	"testing"

	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// The snapshot compares exact types. These tests are calls as the released versions had them, of the names whose types
// differ between those versions and are therefore in except.txt.

// TestAttrByValueOrPointer: 683cf81 and e72e729 passed attributes by value; 2abb160 passed a pointer, or nil.
func TestAttrByValueOrPointer(t *testing.T) {
	x := tensor.ArrayOf(tensor.F64, []int{2, 3}, []float64{1, 2, 3, 4, 5, 6})
	reshape := tensor.Attr{Shape: []int{3, 2}}
	for _, v := range []tensor.Value{
		tensor.Emit(tensor.OpReshape, reshape, tensor.Lift(x)),
		tensor.Emit(tensor.OpReshape, &reshape, tensor.Lift(x)),
	} {
		n := v.Node()
		if again := tensor.Emit(n.Op, n.Attr, n.In...); again.Dim(0) != 3 || n.Attr.Shape[1] != 2 {
			t.Errorf("the shape is %v, want [3 2]", again.Shape())
		}
	}
	for _, none := range []tensor.Attributes{tensor.Attr{}, (*tensor.Attr)(nil), nil} {
		//lint:ignore SA1019 the deprecated name is under test
		for _, fold := range []func(tensor.Op, tensor.Attributes, []*tensor.Array) (*tensor.Array, error){eval.Fold, eval.NewFolder().Fold} {
			if out, err := fold(tensor.OpNeg, none, []*tensor.Array{x}); err != nil || out.Float64s()[5] != -6 {
				t.Errorf("folding with %#v gives %v, %v", none, out, err)
			}
		}
	}
}

// TestDataField: e72e729 described a data struct by the Go declarations of its fields.
func TestDataField(t *testing.T) {
	type data struct {
		Y tensor.Value `drey:"height,optional"`
	}
	described := model.FunctionOf(func(*model.Context, data) {}).Data().Fields[0]
	if described.Type != "tensor.Value" || described.Tag != `drey:"height,optional"` {
		t.Errorf("the field is described as %+v", described)
	}
	//lint:ignore SA1019 the deprecated name is under test
	fields := []model.DataField{{Name: "Y", Type: described.Type, Tag: described.Tag}, {Name: "HomeTeam", Type: "model.Groups"}}
	got := model.Elsewhere(model.DataStruct{Fields: fields}, nil).Data().Fields
	if len(got) != 2 || got[0].Name != "height" || !got[0].Optional || got[1].Name != "home_team" || got[1].Kind != dataset.Groups {
		t.Errorf("the declarations are read as %+v", got)
	}
}
