package job

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/stablehlo"
)

// The log likelihood file of a run's directory. It holds a program, so the pointwise log likelihood can be computed
// without the model.
const (
	likelihoodFormat  = "drey log likelihood"
	likelihoodVersion = 1
	likelihoodName    = "log_likelihood"
	designName        = "design" // optional, and ignored by earlier versions
)

// EncodeLikelihood returns the contents of that file. f comes from bundle.Bundle.LogLikelihood of the manifest's
// bundle, and design from model.Model.Design; it may be nil.
func EncodeLikelihood(manifest *bundle.Manifest, f, design *tensor.Func) (_ []byte, err error) {
	programs := map[string]string{}
	if programs[likelihoodName], err = stablehlo.Print(f); err != nil {
		return nil, fmt.Errorf("program %s: %w", likelihoodName, err)
	}
	if design != nil {
		if programs[designName], err = stablehlo.Print(design); err != nil {
			return nil, fmt.Errorf("program %s: %w", designName, err)
		}
	}
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false) // StableHLO types contain <>
	err = e.Encode(&object{Format: likelihoodFormat, Version: likelihoodVersion, Manifest: *manifest, Programs: programs})
	return b.Bytes(), err
}

// DecodeDesign returns the design program of a file from EncodeLikelihood, or nil if it has none.
func DecodeDesign(text []byte) (*tensor.Func, error) {
	var o object
	if err := json.Unmarshal(text, &o); err != nil || o.Programs[designName] == "" {
		return nil, err
	}
	f, err := stablehlo.Parse(o.Programs[designName])
	if err != nil {
		return nil, fmt.Errorf("program %s: %w", designName, err)
	}
	return f, nil
}

// DecodeLikelihood returns the manifest and the log likelihood program of a file from EncodeLikelihood.
func DecodeLikelihood(text []byte) (*bundle.Manifest, *tensor.Func, error) {
	var o object
	if err := json.Unmarshal(text, &o); err != nil {
		return nil, nil, fmt.Errorf("not a log likelihood: %w", err)
	}
	if o.Format != likelihoodFormat || o.Version != likelihoodVersion {
		return nil, nil, fmt.Errorf("format %q, version %d; this drey reads %q, version %d: use a newer drey", o.Format, o.Version, likelihoodFormat, likelihoodVersion)
	}
	f, err := stablehlo.Parse(o.Programs[likelihoodName])
	if err != nil {
		return nil, nil, fmt.Errorf("program %s: %w", likelihoodName, err)
	}
	values := 0
	for _, s := range o.Manifest.Sites {
		if s.Kind == bundle.Latent || s.Kind == bundle.Auxiliary {
			values += tensor.NumElements(s.Shape)
		}
	}
	in := []tensor.Param{{DType: tensor.ParseDType(o.Manifest.Float), Shape: []int{values}}}
	for _, c := range o.Manifest.Columns {
		in = append(in, tensor.Param{DType: tensor.ParseDType(c.DType), Shape: c.Shape})
	}
	var out []tensor.Param
	for i := range f.Out { // per site: its log density, a mask of the elements that count, and the observations
		switch shape := f.Out[i/3*3].Shape; i % 3 {
		case 0:
			out = append(out, tensor.Param{DType: in[0].DType, Shape: shape})
		case 1:
			out = append(out, tensor.Param{DType: tensor.Bool, Shape: shape})
		case 2:
			out = append(out, tensor.Param{DType: tensor.F64, Shape: slices.Concat(shape, f.Out[i].Shape[min(len(shape), len(f.Out[i].Shape)):])})
		}
	}
	if len(f.Out)%3 != 0 {
		return nil, nil, errors.New("program " + likelihoodName + ": not three results a site")
	}
	return &o.Manifest, f, checkSignature(likelihoodName, f, in, out)
}
