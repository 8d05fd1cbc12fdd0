package kernels

import (
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Fetch is a kernel's request for rows of data that are not in the program. The program returns to the host while a
// request is open.
type Fetch struct {
	Open  tensor.Value // bool[]: set by the kernel; the host clears it after filling ResidentRows.Fresh
	Index tensor.Value // i32[k], the requested rows
	Ahead tensor.Value // i32[k], the next transition's rows, which the host can prefetch
}

// ResidentRows are rows of data that stay in the program's memory but are not part of a checkpoint. The leading axes of
// each array are those of its indices.
type ResidentRows struct {
	Rows  []tensor.Value // the rows at the second result of Fetcher.Fetches
	Fresh []tensor.Value // the rows at Fetch.Index
}

// Fetcher is the state of a kernel that requests rows. Fetches returns the request and the indices of the rows in use.
// Both are invalid if the data are in the program.
type Fetcher interface {
	Fetches() (f Fetch, held tensor.Value)
}

// RowCache is a kernel that caches rows of data in its state for the duration of one call of the program.
type RowCache[S any] interface {
	// Recall fills the cache, from the resident rows or from the program's data.
	Recall(t Target, e bundle.Env, s S, held ResidentRows) S
	// Forget empties the cache and returns the rows that must stay resident until the next call.
	Forget(s S) (S, ResidentRows)
}
