package dates

import "math"

// Unit is what numbers count the time since 1970 in.
type Unit struct {
	Name   string
	PerDay float64
}

// UnitOf returns the unit of numbers of which the one that is farthest from 0 has that size. Days are far smaller than seconds, and these than what pandas
// writes: the sizes are those from a few months after 1970 to the year 2286.
func UnitOf(size float64) Unit {
	switch {
	case size < 1e8 || math.IsInf(size, 0):
		return Unit{"days", 1}
	case size < 1e10:
		return Unit{"seconds", 86400}
	case size < 1e13:
		return Unit{"milliseconds", 86400e3}
	case size < 1e16:
		return Unit{"microseconds", 86400e6}
	}
	return Unit{"nanoseconds", 86400e9}
}

// Days returns the days of a number of units, as the function Days has them for the text of the same time.
func (u Unit) Days(x float64) float64 {
	if u.PerDay == 1 {
		return x
	}
	whole := math.Floor(x / u.PerDay)
	return whole + (x-float64(whole*u.PerDay))/u.PerDay
}

// OrderOf returns the order that dates such as 3/4/2024 have where others of their column say it, as 31/3/2024 does; "" where none does, or they differ.
func OrderOf(column []string) Order {
	var found Order
	for _, text := range column {
		_, dayMonth := Days(text, DayMonth)
		_, monthDay := Days(text, MonthDay)
		var this Order
		switch {
		case (dayMonth == nil) == (monthDay == nil):
			continue
		case dayMonth == nil:
			this = DayMonth
		default:
			this = MonthDay
		}
		if found != "" && found != this {
			return ""
		}
		found = this
	}
	return found
}
