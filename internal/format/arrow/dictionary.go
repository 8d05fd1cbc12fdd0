package arrow

import (
	"fmt"
	"slices"
)

// dictionary has the values that the indices of a column stand for.
type dictionary struct {
	words []string // of text
	other []Array  // of other types, one after another
	gaps  []int    // the places of values that are null
	size  int
}

// translate gives columns, and elements of lists, their dictionaries.
func (r *Reader) translate(a *Array) {
	if a.Type.Indices != nil {
		d := r.words[a.Type.dictionary]
		a.Words, a.entries = d.words, d.other
		a.leaveOut(d.gaps)
	}
	for i := range a.Children {
		r.translate(&a.Children[i])
	}
}

// leaveOut makes elements null whose place in the dictionary is one of these: a null may be among its values.
func (a *Array) leaveOut(gaps []int) {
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

// Entry returns where element i of a column is: itself, or the value in its dictionary that it stands for.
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

// Entries returns the values of a dictionary that is not of text, in their order; Words has those of one that is.
func (a *Array) Entries() []Array { return a.entries }

// dictionary takes one, or more values for one.
func (r *Reader) dictionary(message, body []byte) error {
	head, err := headOf(message, dictionaryMessage)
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
	a, err := r.Schema.loader(t, message, body, r.room).array(of)
	if err != nil {
		return fmt.Errorf("dictionary %d: %w", number, err)
	}
	var d dictionary
	if head.number(2, 1, 0) != 0 {
		d = r.words[number]
	}
	if err := d.add(a); err != nil {
		return fmt.Errorf("dictionary %d: %w", number, err)
	}
	r.words[number] = d
	return nil
}

// add adds values. What others have of the dictionary stays as it is. Of structures, lists and nulls alone none is taken: nobody asks for them, and a damaged
// file may claim any number.
func (d *dictionary) add(a Array) error {
	if a.Type.Bits == 0 && !a.Type.IsText() {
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

// typeOf returns a copy of the type of the column whose dictionary has a number.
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
