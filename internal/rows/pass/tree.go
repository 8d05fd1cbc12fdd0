package pass

// This file is pairwise summation over a binary tree of the shards, above its leaves (leaves.go). The tree depends only on
// their number, so the total has the same bits whoever adds which subtree, and only O(log shards) partial sums exist for each thread.

import (
	"math/bits"
	"sync"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// Node is the subtree of the shards from Index·2^Level up to the next such multiple, or to the end of the table.
type Node struct{ Level, Index int }

// sumTree adds vectors of one length. It is safe for concurrent use.
type sumTree struct {
	count  int // of shards
	length int // in bytes
	float  tensor.DType

	mu      sync.Mutex      // guards the fields below
	pending map[Node][]byte // complete subtrees that wait for their siblings
	spare   [][]byte
}

func newSumTree(count, length int, float tensor.DType) *sumTree {
	return &sumTree{count: count, length: length, float: float, pending: map[Node][]byte{}}
}

// vector returns a vector with arbitrary elements.
func (t *sumTree) vector() []byte {
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.spare) == 0 {
		return make([]byte, t.length)
	}
	last := t.spare[len(t.spare)-1]
	t.spare = t.spare[:len(t.spare)-1]
	return last
}

func (t *sumTree) root() Node { return Node{Level: bits.Len(uint(t.count - 1))} }

// add takes ownership of the sum of a subtree. Addition commutes, so it doesn't matter which sibling arrives first.
func (t *sumTree) add(n Node, sum []byte) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for ; n.Level < t.root().Level; n = (Node{Level: n.Level + 1, Index: n.Index / 2}) {
		sibling := Node{Level: n.Level, Index: n.Index ^ 1}
		if sibling.Index<<n.Level >= t.count {
			continue
		}
		other, ok := t.pending[sibling]
		if !ok {
			break
		}
		delete(t.pending, sibling)
		t.mu.Unlock()
		addFloats(sum, t.float, other, t.float)
		t.mu.Lock()
		t.spare = append(t.spare, other)
	}
	t.pending[n] = sum
}

// total returns the sum of all shards, or nil if some are missing. No add may be in progress.
func (t *sumTree) total() []byte {
	if t.count == 0 {
		return make([]byte, t.length)
	}
	return t.pending[t.root()]
}
