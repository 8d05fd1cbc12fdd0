// Package survey has helpers for checks that sample many models.
package survey

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"

	"github.com/drey-sampler/drey/integration/internal/sampling"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Parse parses args. It returns an error if arguments are left, or a flag of integers is less than the least value given for it.
func Parse(flags *flag.FlagSet, args []string, least map[string]int) (err error) {
	if err := flags.Parse(args); err != nil {
		return err
	}
	if flags.NArg() > 0 {
		return fmt.Errorf("unexpected argument %q", flags.Arg(0))
	}
	flags.VisitAll(func(f *flag.Flag) {
		if n, ok := least[f.Name]; ok && err == nil && f.Value.(flag.Getter).Get().(int) < n {
			err = fmt.Errorf("-%s %v: want at least %d", f.Name, f.Value, n)
		}
	})
	return err
}

// Run runs jobs, so many at a time. It returns the error of the first that fails, after which the others are passed over, or why ctx ended.
func Run(ctx context.Context, workers int, jobs []func() error) error {
	err := concurrent.For(workers, len(jobs), func(_, i int) error {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		return jobs[i]()
	})
	return cmp.Or(err, context.Cause(ctx))
}

// Position returns the elements of a model's latent and auxiliary sites, and the length of its position.
func Position(m *model.Model) ([]sampling.Quantity, int, error) {
	b, err := model.Compile(m, model.Options{})
	if err != nil {
		return nil, 0, err
	}
	var out []sampling.Quantity
	for _, site := range b.Manifest.Kept() {
		if site.UnconstrainedSize == 0 {
			continue
		}
		for e := range tensor.NumElements(site.Shape) {
			out = append(out, sampling.Quantity{Name: fmt.Sprintf("%s[%d]", site.Name, e), Site: site.Name, Element: e})
		}
	}
	if len(out) == 0 {
		return nil, 0, errors.New("no site has a part of the position")
	}
	return out, b.Manifest.Dimension, nil
}
