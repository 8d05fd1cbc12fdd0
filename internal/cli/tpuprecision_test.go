package cli

import (
	"testing"

	"github.com/spf13/pflag"

	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/pkg/model"
)

func TestTPUPrecision(t *testing.T) {
	for _, c := range []struct {
		args []string
		want model.Precision
	}{
		{[]string{"--engine=xla:tpu"}, model.Mixed},
		{[]string{"--engine=xla:tpu", "--precision=f64"}, model.F64},
		{[]string{"--engine=xla:tpu", "--kernel=split"}, model.Mixed},
		{[]string{"--engine=xla:cuda"}, model.F64},
	} {
		r, f := &runFlags{command: "run"}, pflag.NewFlagSet("run", pflag.ContinueOnError)
		r.addModel(f, &Program{Config: plan.DefaultConfig(), Precision: model.F64})
		if err := f.Parse(c.args); err != nil {
			t.Fatal(err)
		}
		if err := r.resolve(); err != nil {
			t.Fatal(err)
		}
		if got := r.inputs().precision; got != c.want {
			t.Errorf("%v: %s, want %s", c.args, got, c.want)
		}
	}
}
