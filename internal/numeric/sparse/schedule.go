package sparse

// spreadWindow is the number of entries of a level that are reordered together. It keeps the reordering within the
// first-level cache.
const spreadWindow = 1024

// Schedule returns an order of any subset of a Layout's entries in which Substitute may apply them for SolveLower, and
// whose reverse suits SolveUpper. size is the number of rows of the matrix; order holds indices into row and col.
//
// Level k is order[levels[k]:levels[k+1]], so levels begins with 0 and ends with len(order). No entry of a level reads
// an element that another one writes. Within a level, entries that share a row or a column are kept apart where
// possible, so that a load seldom waits for the store before it.
func Schedule(size int, row, col []int32) (order []int32, levels []int) {
	// An entry may be in any level from its column's depth to below its row's. In the first of these, the top of the
	// elimination tree would have one column a level, and the transposed solve would add to one element again and again.
	// The middle one makes the levels of a dense triangle its antidiagonals.
	depth := depths(size, row, col)
	level := make([]int32, len(row))
	for k := range level {
		level[k] = (depth[col[k]] + depth[row[k]] - 1) / 2
	}
	byLevel, start := sortByKey(level)

	// Each entry gets the first slot of its window after those of the entries that share an element with it.
	slot, free := make([]int32, len(row)), make([]int32, size)
	levels = []int{0}
	var slots int32
	for k, end := range start[1:] {
		var first int32
		for at, e := range byLevel[start[k]:end] {
			if at%spreadWindow == 0 {
				first = slots
			}
			s := max(first, free[row[e]], free[col[e]])
			slot[e], free[row[e]], free[col[e]], slots = s, s+1, s+1, max(slots, s+1)
		}
		if end > start[k] {
			levels = append(levels, int(end))
		}
	}
	order, _ = sortByKey(slot)
	return order, levels
}

// depths returns the length of the longest path to each element along the edges from col[k] to row[k], in any order.
func depths(size int, row, col []int32) []int32 {
	byCol, start := sortByKey(col)
	depth, unmet := make([]int32, size), make([]int32, size)
	for _, i := range row {
		unmet[i]++
	}
	var ready []int32
	for i, count := range unmet {
		if count == 0 {
			ready = append(ready, int32(i))
		}
	}
	for at := 0; at < len(ready); at++ {
		j := ready[at]
		if int(j) >= len(start)-1 {
			continue
		}
		for _, k := range byCol[start[j]:start[j+1]] {
			i := row[k]
			depth[i] = max(depth[i], depth[j]+1)
			if unmet[i]--; unmet[i] == 0 {
				ready = append(ready, i)
			}
		}
	}
	return depth
}
