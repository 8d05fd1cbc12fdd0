package plot

import (
	"math"
	"time"

	"github.com/drey-sampler/drey/internal/text/dates"
)

// dateTicks returns ticks for an axis of days since 1970: at years, months, Mondays or days. A larger finer gives more.
func (a axis) dateTicks(finer int) (all []tick) {
	months := []int{12000, 6000, 2400, 1200, 600, 240, 120, 60, 24, 12, 6, 3, 2, 1}
	if finer < len(months) {
		return a.months(months[finer])
	}
	days := []float64{14, 7, 2, 1}
	if finer -= len(months); finer >= len(days) {
		return a.hours(finer - len(days))
	}
	step, first := days[finer], 0.0
	if step >= 7 {
		first = 4 // 5 January 1970 was a Monday
	}
	for k := math.Ceil((a.low - first) / step); first+k*step <= a.high && len(all) < 20; k++ {
		all = append(all, tick{first + k*step, dates.Text(first + k*step)})
	}
	return all
}

// months returns ticks on the first day of every step-th month.
func (a axis) months(step int) (all []tick) {
	form := "2006-01"
	if step >= 12 {
		form = "2006"
	}
	year, month := monthOf(a.low)
	for k := (12*year + month) / step * step; len(all) < 20; k += step {
		day := time.Date(k/12, time.Month(k%12+1), 1, 0, 0, 0, 0, time.UTC)
		x := float64(day.Unix()) / 86400
		if x > a.high {
			break
		}
		if x >= a.low {
			all = append(all, tick{x, day.Format(form)})
		}
	}
	return all
}

// hours returns ticks for an axis that spans only a few days.
func (a axis) hours(finer int) (all []tick) {
	minutes := []float64{720, 360, 180, 60, 30, 15, 5, 1}
	step := minutes[min(finer, len(minutes)-1)]
	for k := math.Ceil(a.low * 1440 / step); k*step <= a.high*1440 && len(all) < 20; k++ {
		form := "15:04"
		at := time.Unix(int64(k*step)*60, 0).UTC()
		if len(all) == 0 || at.Hour() == 0 && at.Minute() == 0 {
			form = "2006-01-02 15:04"
		}
		all = append(all, tick{k * step / 1440, at.Format(form)})
	}
	return all
}

// monthOf returns the year and the zero-based month of a day since 1970.
func monthOf(day float64) (year, month int) {
	t := time.Unix(int64(day*86400), 0).UTC()
	return t.Year(), int(t.Month()) - 1
}
