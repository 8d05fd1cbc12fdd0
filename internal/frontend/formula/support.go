package formula

import "math"

// support is the set of values that a response or a parameter can take. Its text is used in messages.
type support string

const (
	realLine      support = ""
	positive      support = "above 0"
	nonNegative   support = "0 or more"
	proportion    support = "between 0 and 1"
	rightOpenUnit support = "in [0, 1)"
	closedUnit    support = "in [0, 1]"
	correlation   support = "between -1 and 1"
	aboveOne      support = "above 1"
	counts        support = "a non-negative integer"
	binary        support = "0 or 1"
	angles        support = "an angle from -π to π"
	categories    support = "a category"
)

func (s support) isInteger() bool { return s == counts || s == binary }

func (s support) contains(x float64) bool {
	switch s {
	case positive:
		return x > 0
	case nonNegative:
		return x >= 0
	case proportion:
		return x > 0 && x < 1
	case rightOpenUnit:
		return x >= 0 && x < 1
	case closedUnit:
		return x >= 0 && x <= 1
	case correlation:
		return x > -1 && x < 1
	case aboveOne:
		return x > 1
	case counts:
		return x >= 0 && x == math.Trunc(x)
	case binary:
		return x == 0 || x == 1
	case angles:
		return math.Abs(x) <= math.Pi
	}
	return true
}
