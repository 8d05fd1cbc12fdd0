package dataset

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/internal/text/spelling"
)

// plainName lower-cases a name and removes word separators, so that Home Team, HomeTeam and home_team match.
func plainName(name string) string {
	return strings.Map(func(r rune) rune {
		if strings.ContainsRune(" _-.", r) {
			return -1
		}
		return r
	}, strings.ToLower(name))
}

func sameName(a, b string) bool { return plainName(a) == plainName(b) }

// matchNames selects a model's columns from data and keys them by the model's names, ignoring case and word separators.
// The notes list unused and renamed columns. It is an error if a name looks like a misspelling of a column without
// data, or if no column matches. For the excused columns, which new rows may lack, such a name gets only a note.
func matchNames(columns []string, data Data, excused ...string) (matched Data, notes []string, problems []error) {
	matched = Data{}
	var others []string
	for _, name := range slices.Sorted(maps.Keys(data)) {
		if slices.Contains(columns, name) {
			matched[name] = data[name]
		} else {
			others = append(others, name)
		}
	}
	var without, theirs, ours []string
	for _, c := range columns {
		if _, ok := matched[c]; ok {
			continue
		}
		same := slices.DeleteFunc(slices.Clone(others), func(name string) bool { return !sameName(name, c) })
		if len(same) != 1 {
			without = append(without, c)
			continue
		}
		matched[c] = data[same[0]]
		others = slices.DeleteFunc(others, func(name string) bool { return name == same[0] })
		theirs, ours = append(theirs, same[0]), append(ours, c)
	}
	if len(ours) > 2 { // a file whose names begin with capitals
		notes = append(notes, fmt.Sprintf("data %s are taken for %s", phrase.Names(theirs), phrase.Names(ours)))
	} else {
		for i := range ours {
			notes = append(notes, fmt.Sprintf("data %q are taken for %q", theirs[i], ours[i]))
		}
	}
	for _, name := range slices.Sorted(maps.Keys(matched)) {
		a, _ := matched[name].(Array)
		if gaps, ok := matched[name].(*MissingError); ok {
			a = gaps.Known
		}
		if a.About != "" && !slices.Contains(notes, a.About) {
			notes = append(notes, a.About)
		}
		if a.Note != "" && a.Called == nil && !slices.Contains(notes, a.Note) {
			notes = append(notes, a.Note)
		}
	}
	var unused []string
	for _, name := range others {
		near := spelling.Nearest(name, without)
		if len(name) < 2 && len(matched) > 0 && !strings.EqualFold(name, near) {
			near = "" // all single letters are one edit apart
		}
		switch {
		case near != "" && slices.Contains(excused, near):
			unused = append(unused, name)
			notes = append(notes, fmt.Sprintf("the data have no %q, and %q is not taken for it", near, name))
		case near != "":
			problems = append(problems, fmt.Errorf("data %q is not a column of the model; did you mean %q?", name, near))
		case len(matched) == 0 && len(columns) == 0:
			problems = append(problems, fmt.Errorf("data %q is not a column of the model, which takes none", name))
		case len(matched) == 0:
			problems = append(problems, fmt.Errorf("data %q is not a column of the model (columns: %s)", name, strings.Join(columns, ", ")))
		case name == "":
			unused = append(unused, "one without a name")
		default:
			unused = append(unused, name)
		}
	}
	if len(unused) > 0 {
		notes = append(notes, "columns of the data that the model doesn't use: "+phrase.Names(unused))
	}
	return matched, notes, problems
}
