// Package holtwinters is Holt-Winters exponential smoothing, with trend and seasonality.
package holtwinters

import (
	_ "embed"

	"github.com/drey-sampler/drey"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Months is a monthly time series. Missing values are predicted.
type Months struct {
	Month tensor.Value  `drey:"month"`
	CO2   model.Partial `drey:"co2,standardise,optional"`
}

// seasons is the seasonal period, in months.
const seasons = 12

// State holds the level, the trend and the 12 additive seasonal effects, starting with next month's.
type State struct{ Level, Trend, Season tensor.Value }

// HoltWinters updates level, trend and seasonal effects from each month's forecast error, and infers the smoothing
// parameters.
func HoltWinters(c *model.Context, d Months) {
	level := c.Sample("level_smoothing", dist.Beta(1, 1))
	trend := c.Sample("trend_smoothing", dist.Uniform(0, level))
	season := c.Sample("season_smoothing", dist.Uniform(0, level.Neg().Add(1)))
	noise := c.Sample("noise", dist.HalfNormal(1))
	start := State{
		Level: c.Sample("level", dist.Normal(0, 2)), Trend: c.Sample("trend", dist.Normal(0, 0.1)),
		Season: c.Plate("season_of_year", seasons).Sample("season", dist.Normal(0, 1)),
	}
	model.Scan(c, "month", d.Month.Dim(0), start, func(c *model.Context, s State, t tensor.Value) State {
		expected, now := s.Level.Add(s.Trend), s.Season.At(0)
		y := c.Impute("co2", dist.Normal(expected.Add(now), noise), d.CO2)
		off := y.Sub(expected).Sub(now)
		rise := off.Mul(level)
		return State{
			Level: expected.Add(rise), Trend: s.Trend.Add(rise.Mul(trend)),
			Season: tensor.Concat(0, s.Season.Slice(0, 1, seasons), now.Add(off.Mul(season)).Reshape(1)),
		}
	})
}

//go:embed co2.json
var co2 []byte

// Data returns ten years of atmospheric CO2 at Mauna Loa (Keeling & Whorf, Scripps Institution of Oceanography).
func Data() (drey.Data, error) { return drey.ParseData("co2.json", co2) }
