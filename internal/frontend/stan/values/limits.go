package values

import (
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/system/freemem"
	"github.com/drey-sampler/drey/internal/text/phrase"
)

// maxElements limits the size of a value to 8 GiB. It also keeps offsets within the range of an I32.
const maxElements = 1 << 30

// copies is the number of copies of a known array that exist while it is computed or passed to a program.
const copies = 3

// smallArray is the number of elements up to which an array is allocated without asking how much memory is free.
const smallArray = 1 << 20

// maxOptional limits a value in Optional lanes to 32 MB.
const maxOptional = 1 << 22

// freeMemory returns the memory available to the process. Tests replace it.
var freeMemory = freemem.Bytes

// Exceed panics with an Error for a program that exceeds one of drey's limits.
func Exceed(format string, args ...any) {
	panic(&Error{Message: fmt.Sprintf(format, args...), Limit: true})
}

// CheckSize fails if a value of the given shape would have too many elements. It returns their number.
func CheckSize(shape ...int) float64 {
	elements := 1.0 // a product of ints could overflow
	for _, n := range shape {
		elements *= float64(n)
	}
	if elements > maxElements {
		Exceed("%s elements are too many for one value: the limit is %d", FormatShape(shape), maxElements)
	}
	return elements
}

// Reserve is CheckSize for a known value that is about to be allocated in each of the lanes l. It also fails if there
// is not enough memory.
func Reserve(l *Lanes, shape ...int) {
	if l != nil {
		shape = append([]int{l.Len()}, shape...)
	}
	elements := CheckSize(shape...)
	if elements <= smallArray {
		return
	}
	if elements > maxOptional && slices.ContainsFunc(l.nest(), func(l *Lanes) bool { return l.Optional }) {
		cannotVectorize("its iterations together take too much memory")
	}
	if need, free := 8*copies*elements, freeMemory(); need > float64(free) {
		panic(&Error{Limit: true, Memory: true, Message: fmt.Sprintf("computing %s elements takes about %s of memory, and %s are free",
			FormatShape(shape), phrase.Bytes(need), phrase.Bytes(free))})
	}
}
