package coordinator

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Limits holds the quotas on how many cores users may occupy at once.
type Limits struct{ lines []limit }

// limit is one line: a quota shared by the named users, or the default quota for each user not named elsewhere.
type limit struct {
	cores uint64
	names []string
	each  bool
}

// everyone matches each user who is not named on any line.
const everyone = "*"

// ParseLimits parses lines that each give a number of cores followed by the users who share them. A # starts a comment.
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

// Quotas returns a function that looks up a user's quotas. Runs under the same quota get the same pointer.
func (l *Limits) Quotas() func(by string) []*Quota {
	together := make([]*Quota, len(l.lines))
	for i, line := range l.lines {
		together[i] = &Quota{Name: strings.Join(line.names, " "), Max: line.cores}
	}
	alone := map[string]*Quota{}
	return func(by string) (out []*Quota) {
		for i, line := range l.lines {
			if slices.ContainsFunc(line.names, func(name string) bool { return matchesUser(name, by) }) {
				out = append(out, together[i])
			}
		}
		for _, line := range l.lines {
			if len(out) == 0 && line.each {
				if alone[by] == nil {
					alone[by] = &Quota{Name: by, Max: line.cores}
				}
				return []*Quota{alone[by]}
			}
		}
		return out
	}
}

// matchesUser reports whether name matches a run's submitter. USER matches USER@HOST for any host.
func matchesUser(name, by string) bool { return name == by || strings.HasPrefix(by, name+"@") }
