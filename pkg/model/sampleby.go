package model

// This file declares random variables for the levels of a grouping factor.

import (
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// SampleBy declares a random variable for each level of a grouping factor and returns, for each row, the variable of
// that row's group:
//
//	a := c.SampleBy("a", dist.Normal(mu, tau), d.City)
//
// is short for a := c.Plate("city", d.City.Len()).Sample("a", dist.Normal(mu, tau)).At(d.City). The output is labelled
// with the group names.
func (c *Context) SampleBy(name string, d dist.Distribution, by Groups, opts ...SiteOption) tensor.Value {
	if len(c.plates) > 0 {
		tensor.Fail("SampleBy", "site %q has a variable for each group, and is in plate %q: declare it outside, or use Plate, Sample and At", name, c.plates[0].Name)
	}
	if by.plate == "" {
		tensor.Fail("SampleBy", "site %q: the groups are not a data column: use Plate, Sample and At", name)
	}
	return c.Plate(by.plate, by.Len()).Sample(name, d, opts...).At(by.Value)
}
