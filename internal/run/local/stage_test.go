package local

import (
	"strings"
	"testing"
	"time"

	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// TestStages checks that the start and end of a slow stage are reported, and that a quick one is not.
func TestStages(t *testing.T) {
	var told []string
	tell := func(text string, took time.Duration) {
		if text != "" && took < stageDelay {
			t.Errorf("%s is told after %v", text, took)
		}
		told = append(told, text)
	}
	Stage(tell, "short")()
	end := Stage(tell, "long")
	time.Sleep(stageDelay + 3*eventInterval)
	end()
	if n := len(told); n < 2 || told[0] != "long" || told[n-1] != "" {
		t.Errorf("told %q", told)
	}
	Stage(nil, "nobody asks")()
}

// TestCompiling: the hint is for programs that are long because of a loop in the model's code.
func TestCompiling(t *testing.T) {
	for _, turns := range []int{10, longProgram} {
		f, err := tensor.Trace("f", tensor.F64, []tensor.Param{{Name: "x", DType: tensor.F64}}, func(in []tensor.Value) []tensor.Value {
			x := in[0]
			for range turns {
				x = x.Mul(in[0])
			}
			return []tensor.Value{x}
		})
		if err != nil {
			t.Fatal(err)
		}
		p := &prepared.Sampler{Model: modeldata.Model{Model: &model.Model{}}, Run: &model.Reduced{Bundle: &model.Bundle{LogDensity: f}}}
		if text := compiling(p); !strings.HasPrefix(text, "compiling ") || strings.Contains(text, "tensor.Scan") != (turns == longProgram) {
			t.Errorf("%d turns: %s", turns, text)
		}
	}
}
