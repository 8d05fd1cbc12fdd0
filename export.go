//go:build !dreytrace

package drey

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/export"
	"github.com/drey-sampler/drey/internal/analysis/fitted"
)

// ExportOptions are the options of Posterior.Export.
type ExportOptions struct {
	// Format is csv, json, parquet, npz, xlsx, netcdf or zarr. By default the extension of the path decides.
	Format string
	// Sites are the sites to write, in this order. By default they are all but auxiliary ones.
	Sites []string
	// Stats adds the sampler's statistics to a table, and Warmup writes the draws of warmup instead of those of
	// sampling. netCDF and Zarr always have both, in groups of their own.
	Stats, Warmup bool
	// Include adds groups to netCDF and Zarr: see InferenceData.
	Include []*Posterior
}

// Export writes the draws for other programs, as drey export does: as one table, or for netCDF (.nc) and Zarr (.zarr) as
// the groups of InferenceData, which ArviZ opens.
func (p *Posterior) Export(ctx context.Context, path string, o ExportOptions) error {
	options := export.Options{Format: cmp.Or(o.Format, export.FormatOf(path)), Sites: o.Sites, Stats: o.Stats, Warmup: o.Warmup}
	switch {
	case !slices.Contains(export.Formats(), options.Format):
		return fmt.Errorf("drey: %s: unknown format %q: want one of %s", path, options.Format, strings.Join(export.Formats(), ", "))
	case len(o.Include) > 0 && !options.Grouped():
		return fmt.Errorf("drey: %s: the format %s has one table, so it cannot include other draws", path, options.Format)
	}
	return p.analyse(func(run *fitted.Run) error {
		if err := attach(run, o.Include); err != nil {
			return err
		}
		return export.ToFile(ctx, run, path, options)
	})
}

// InferenceData has the groups of ArviZ's InferenceData by name: posterior, sample_stats, log_likelihood,
// observed_data, constant_data, posterior_predictive and so on.
type InferenceData map[string]Dataset

// Dataset is a group of InferenceData: arrays with named dimensions, as in xarray.
type Dataset struct {
	Variables map[string]Variable
	Coords    map[string][]string // labels by dimension; dimensions without any are numbered from 0
}

// Variable is a row-major array of a Dataset. It has either Values or Text.
type Variable struct {
	Dims   []string // for draws they begin with chain and draw
	Shape  []int
	Values []float64
	Text   []string
}

// InferenceData reads the draws, the data and the pointwise log likelihood into memory, as the groups that Export writes
// to netCDF. include adds the results of Predict, PredictRows, Forecast, PriorPredictive and LogLikelihood, at most one
// for each group. A run directory's own predictive draws are always included.
func (p *Posterior) InferenceData(ctx context.Context, include ...*Posterior) (InferenceData, error) {
	out := InferenceData{}
	err := p.analyse(func(run *fitted.Run) error {
		if err := attach(run, include); err != nil {
			return err
		}
		groups, err := export.Groups(ctx, run, nil)
		for _, g := range groups {
			out[g.Name] = Dataset{map[string]Variable{}, g.Coords}
			for _, v := range g.Variables {
				values, err := export.Float64s(v)
				if err != nil {
					return err
				}
				out[g.Name].Variables[v.Name] = Variable{v.Dims, v.Shape, values, v.Texts}
			}
		}
		return cmp.Or(err, run.Draws.Damage())
	})
	if err != nil {
		return nil, err
	}
	return out, nil
}
