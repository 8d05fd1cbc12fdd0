package worker

import "testing"

// SetTaskPiece limits the numbers in a message with tasks or their results, for the length of a test.
func SetTaskPiece(t *testing.T, numbers int) {
	was := taskPiece
	taskPiece = numbers
	t.Cleanup(func() { taskPiece = was })
}
