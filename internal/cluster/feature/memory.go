package feature

// This file has what workers, coordinators and clients tell each other about the workers' memory.

import (
	"fmt"
	"strconv"
	"strings"
)

// MemoryClass stands for a replay class whose features are a Memory for each engine of the cluster's workers, those that an
// autoscaler has yet to start included.
const MemoryClass = "memory"

// Memory is what the smallest worker with an engine has for runs. A worker announces its own among its features.
type Memory struct {
	Engine string
	Bytes  int64
}

const memoryWord = "memory"

// Feature returns the memory as a feature.
func (m Memory) Feature() string { return fmt.Sprint(memoryWord, " ", m.Engine, " ", m.Bytes) }

// ParseMemory is the inverse of Memory.Feature. It returns false for any other feature.
func ParseMemory(feature string) (_ Memory, ok bool) {
	words := strings.Fields(feature)
	if len(words) < 3 || words[0] != memoryWord {
		return Memory{}, false
	}
	bytes, err := strconv.ParseInt(words[2], 10, 64)
	return Memory{Engine: words[1], Bytes: bytes}, err == nil && bytes > 0
}

// LeastMemory returns the least Memory among some features for an engine, or for any if it is "". It returns 0 if there is none.
func LeastMemory(features []string, engine string) (least int64) {
	for _, f := range features {
		m, ok := ParseMemory(f)
		serves := engine == "" || Group{Engine: m.Engine}.Serves(engine)
		if ok && serves && (least == 0 || m.Bytes < least) {
			least = m.Bytes
		}
	}
	return least
}

// Parts of the error of a run or a job that is too large for the workers. The log stores errors as text, so these stand for
// their kinds, and keep the wording of earlier releases.
const (
	TooLarge    = "of memory, and the largest worker has"
	WorkersDied = "workers in a row died while they ran it"
)

// ExceedsWorkers reports whether a run or a job has failed because no worker has the memory for it, or its workers have died.
func ExceedsWorkers(failure string) bool {
	return strings.Contains(failure, TooLarge) || strings.Contains(failure, WorkersDied)
}
