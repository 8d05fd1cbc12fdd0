package coordinator

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Limits say how many cores people may use at once.
type Limits struct{ lines []limit }

// limit is for some people together, or for each who stands in no other.
type limit struct {
	most  uint64
	names []string
	each  bool
}

// everyone stands for each person whom no line names.
const everyone = "*"

// ParseLimits reads lines of a number of cores and the people who may use so many at once, together. What follows a # is for people.
func ParseLimits(text string) (*Limits, error) {
	out := &Limits{}
	for i, line := range strings.Split(text, "\n") {
		line, _, _ = strings.Cut(line, "#")
		words := strings.Fields(line)
		if len(words) == 0 {
			continue
		}
		most, err := strconv.ParseUint(words[0], 10, 32)
		each := slices.Contains(words[1:], everyone)
		switch {
		case err != nil || len(words) == 1:
			return nil, fmt.Errorf("line %d, %q: want a number of cores and who may use so many at once: 16 ann, or 32 bob carol, or 8 * for each of the others", i+1, strings.TrimSpace(line))
		case each && len(words) > 2:
			return nil, fmt.Errorf("line %d: %s is each person whom no line names, and stands alone", i+1, everyone)
		case each && slices.ContainsFunc(out.lines, func(l limit) bool { return l.each }):
			return nil, fmt.Errorf("line %d: there is a line for %s already", i+1, everyone)
		}
		out.lines = append(out.lines, limit{most, words[1:], each})
	}
	return out, nil
}

// Bounds returns a function that returns the bounds of a person: the same ones for all runs that are under them.
func (l *Limits) Bounds() func(by string) []*Bound {
	together := make([]*Bound, len(l.lines))
	for i, line := range l.lines {
		together[i] = &Bound{Name: strings.Join(line.names, " "), Most: line.most}
	}
	alone := map[string]*Bound{}
	return func(by string) (out []*Bound) {
		for i, line := range l.lines {
			if slices.ContainsFunc(line.names, func(name string) bool { return isPerson(name, by) }) {
				out = append(out, together[i])
			}
		}
		for _, line := range l.lines {
			if len(out) == 0 && line.each {
				if alone[by] == nil {
					alone[by] = &Bound{Name: by, Most: line.most}
				}
				return []*Bound{alone[by]}
			}
		}
		return out
	}
}

// isPerson reports whether a name is that of who submitted a run: USER is that on all hosts.
func isPerson(name, by string) bool { return name == by || strings.HasPrefix(by, name+"@") }
