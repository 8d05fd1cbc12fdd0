package dataset

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/drey-sampler/drey/internal/text/phrase"
)

// SortGroups sorts the names of groups. Those in categories, which may be nil, come first and in that order. The others
// are in natural order: numbers within names compare by value, so V2 precedes V10 and 2.5 mg precedes 20 mg. All other
// characters compare by their bytes, whatever the locale.
func SortGroups(names, categories []string) {
	rank := make(map[string]int, len(categories))
	for i, name := range slices.Backward(categories) {
		rank[name], rank[printable(name)] = i-len(categories), i-len(categories) // below the 0 of unlisted names
	}
	keys := sortKeys(names)
	for i := range keys {
		keys[i].rank = rank[keys[i].name]
	}
	slices.SortFunc(keys, func(a, b sortKey) int {
		if c := cmp.Or(cmp.Compare(a.rank, b.rank), cmp.Compare(a.value, b.value)); c != 0 {
			return c
		}
		return cmp.Or(strings.Compare(a.natural, b.natural), strings.Compare(a.name, b.name))
	})
	for i := range keys {
		names[i] = keys[i].name
	}
}

// orderNote points out data that have a value for each group, where the groups are not in the order of their bytes:
// whoever sorted the names in another program has listed the values in that order. It is "" otherwise.
func orderNote(set groupSet, names []string, fields []Field, raws map[string]*raw) string {
	first := set.columns[0]
	if first.raw.size() == len(names) || slices.IsSorted(names) || set.levelsInTag() ||
		!slices.ContainsFunc(names, func(name string) bool { return digitsOf(name) != name }) {
		return ""
	}
	for _, f := range fields {
		r := raws[f.Name]
		if r != nil && f.IndexOf() == "" && !strings.HasPrefix(f.Name, "constant_") && len(r.shape) > 0 && r.shape[0] == len(names) {
			return fmt.Sprintf("the groups of %s are in the order %s: if %s has a value for each, it has to list them so",
				first.name, phrase.Names(names), f.Name)
		}
	}
	return ""
}

// sortKey is a name with what it is sorted by.
type sortKey struct {
	rank    int     // by the file's categories
	value   float64 // if all names are numbers, such as 1e3; else 0
	natural string
	name    string
}

// sortKeys returns the keys of names. A point is a decimal point, unless that would tie two names such as 1.1 and
// 1.10: then all are numbered like sections, with 1.10 after 1.9.
func sortKeys(names []string) []sortKey {
	keys, first := make([]sortKey, len(names)), make(map[string]string, len(names))
	sections, numbers := false, true
	for i, name := range names {
		value, ok := decimalValue(name)
		keys[i], numbers = sortKey{value: value, natural: naturalKey(name, true), name: name}, numbers && ok
		if other, tied := first[keys[i].natural]; !tied {
			first[keys[i].natural] = name
		} else if strings.ContainsAny(name, ".,") && strings.ContainsAny(other, ".,") {
			sections = sections || naturalKey(name, false) != naturalKey(other, false)
		}
	}
	for i := range keys {
		if sections {
			keys[i].natural = naturalKey(keys[i].name, false)
		}
		if sections || !numbers {
			keys[i].value = 0
		}
	}
	return keys
}

// decimalValue returns the number that a name spells. Go's own syntax does not count: 1_12 and 0x1p2 are identifiers.
func decimalValue(name string) (x float64, ok bool) {
	x, err := strconv.ParseFloat(name, 64)
	return x, err == nil && !strings.ContainsAny(name, "_xX")
}

// naturalKey returns a string whose byte order is the natural order of names. Numbers keep all their digits, so long
// identifiers compare exactly.
func naturalKey(name string, decimals bool) string {
	key := make([]byte, 0, len(name)+8)
	interval := strings.HasPrefix(name, "(") || strings.HasPrefix(name, "[") // R's cut() writes (1,10]
	for i := 0; i < len(name); {
		negative := name[i] == '-' && (i == 0 || strings.IndexByte(" ([,", name[i-1]) >= 0) && digitsOf(name[i+1:]) != ""
		if negative {
			i++
		}
		whole, fraction := digitsOf(name[i:]), ""
		if whole == "" {
			key, i = append(key, name[i]), i+1
			continue
		}
		section := i > 1 && name[i-1] == '.' && digitsOf(name[i-2:]) != "" // the 2 or the 3 of 1.2.3
		i += len(whole)
		for !interval && strings.HasPrefix(name[i:], ",") && len(digitsOf(name[i+1:])) == 3 && whole != "0" {
			whole, i = whole+name[i+1:i+4], i+4 // thousands
		}
		if decimals && !section && i < len(name) && (name[i] == '.' || name[i] == ',' && !interval) {
			digits := digitsOf(name[i+1:])
			rest, dotted := strings.CutPrefix(name[i+1+len(digits):], ".")
			if digits != "" && (!dotted || digitsOf(rest) == "") {
				fraction, i = digits, i+1+len(digits)
			}
		}
		key = appendNumberKey(key, negative, strings.TrimLeft(whole, "0"), strings.TrimRight(fraction, "0"))
	}
	return string(key)
}

// appendNumberKey appends a number so that it sorts among other characters where a digit would, and among numbers by
// its value.
func appendNumberKey(key []byte, negative bool, whole, fraction string) []byte {
	key = append(key, '0')
	start := len(key)
	key = binary.BigEndian.AppendUint32(append(key, 0x80), uint32(len(whole)))
	key = append(append(append(key, whole...), fraction...), 0)
	for i := start; negative && i < len(key); i++ {
		key[i] = ^key[i]
	}
	return key
}

// digitsOf returns the digits that a text begins with.
func digitsOf(text string) string {
	n := 0
	for n < len(text) && text[n]-'0' <= 9 {
		n++
	}
	return text[:n]
}
