package arrow

import (
	"fmt"
	"slices"
)

// dictionary holds the values of a dictionary-encoded column.
type dictionary struct {
	words []string // string values
	other []Array  // values of other types, one array per dictionary batch
	gaps  []int    // the indices of null values
	size  int
}

// attachDictionaries gives dictionary-encoded arrays, including nested ones, their dictionaries.
func (r *Reader) attachDictionaries(a *Array) {
	if a.Type.Indices != nil {
		d := r.dictionaries[a.Type.dictionary]
		a.Words, a.entries, a.gaps = d.words, d.other, d.gaps
		a.markNull(d.gaps)
	}
	for i := range a.Children {
		r.attachDictionaries(&a.Children[i])
	}
}

// markNull marks the elements whose index refers to a null dictionary value as null.
func (a *Array) markNull(gaps []int) {
	if len(gaps) == 0 {
		return
	}
	if a.Valid == nil {
		a.Valid = slices.Repeat([]byte{0xff}, (a.Len+7)/8)
	}
	a.Valid = slices.Clone(a.Valid)
	for i := range a.Len {
		if !a.IsNull(i) && slices.Contains(gaps, int(a.Integer(i))) {
			a.Valid[i>>3] &^= 1 << (i & 7)
			a.Nulls++
		}
	}
}

// Entry returns the array and index that hold the value of element i, resolving dictionary encoding.
func (a *Array) Entry(i int) (in *Array, at int, err error) {
	if a.Type.Indices == nil || a.Type.IsText() {
		return a, i, nil
	}
	k := a.Integer(i)
	for part := range a.entries {
		in = &a.entries[part]
		if k >= 0 && k < int64(in.Len) {
			return in, int(k), nil
		}
		k -= int64(in.Len)
	}
	return nil, 0, errRange
}

// Entries returns the values of a non-string dictionary, in order. Those of a string dictionary are in Words.
func (a *Array) Entries() []Array { return a.entries }

// IsNullEntry reports whether value k of the dictionary is null.
func (a *Array) IsNullEntry(k int) bool {
	_, found := slices.BinarySearch(a.gaps, k)
	return found
}

// dictionary reads a dictionary batch.
func (r *Reader) dictionary(message, body []byte) error {
	return r.readDictionary(message, func(batch table, of *Type) (Array, error) {
		return r.Schema.loader(batch, message, body, r.room).array(of)
	})
}

// readDictionary replaces a dictionary, or adds a delta to it. load returns the values in the message's record batch.
func (r *Reader) readDictionary(message []byte, load func(batch table, of *Type) (Array, error)) error {
	head, err := messageHeader(message, dictionaryMessage)
	if err != nil {
		return err
	}
	t, ok := head.table(1)
	number := head.number(0, 8, 0)
	of := typeOf(r.Schema.Fields, number)
	if !ok || of == nil {
		return fmt.Errorf("dictionary %d belongs to no column", number)
	}
	of.Indices = nil
	a, err := load(t, of)
	if err != nil {
		return fmt.Errorf("dictionary %d: %w", number, err)
	}
	var d dictionary
	if head.number(2, 1, 0) != 0 {
		d = r.dictionaries[number]
	}
	if err := d.add(a); err != nil {
		return fmt.Errorf("dictionary %d: %w", number, err)
	}
	r.dictionaries[number] = d
	return nil
}

// hasEntries reports whether a dictionary's values of this type are kept. Struct, list and null values are ignored:
// no caller needs them, and a corrupt file may claim any number.
func (t *Type) hasEntries() bool { return t.Bits > 0 || t.IsText() }

// add appends values without changing the arrays that share the dictionary.
func (d *dictionary) add(a Array) error {
	if !a.Type.hasEntries() {
		return nil
	}
	d.words, d.other, d.gaps = slices.Clip(d.words), slices.Clip(d.other), slices.Clip(d.gaps)
	for i := range a.Len {
		word := ""
		if a.IsNull(i) {
			d.gaps = append(d.gaps, d.size+i)
		} else if a.Type.IsText() {
			var err error
			if word, err = a.Text(i); err != nil {
				return err
			}
		}
		if a.Type.IsText() {
			d.words = append(d.words, word)
		}
	}
	if !a.Type.IsText() {
		d.other = append(d.other, a)
	}
	d.size += a.Len
	return nil
}

// typeOf returns a copy of the type of the column with the given dictionary ID.
func typeOf(fields []Field, dictionary int64) *Type {
	for i := range fields {
		t := fields[i].Type
		if t.Indices != nil && t.dictionary == dictionary {
			return &t
		}
		if below := typeOf(t.Fields, dictionary); below != nil {
			return below
		}
	}
	return nil
}
