package grad_test

import (
	"github.com/drey-sampler/drey/internal/compiler/grad"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/stablehlo"
)

func init() {
	grad.RoundTrip = func(f *tensor.Func) (*tensor.Func, error) {
		text, err := stablehlo.Print(f)
		if err != nil {
			return nil, err
		}
		return stablehlo.Parse(text)
	}
}
