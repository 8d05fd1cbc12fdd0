package config

// ownMemory is what a worker keeps for itself, beside a sixteenth of the total: its code, its connection, compilations
// and garbage.
const ownMemory = 96 << 20

// MemoryForRuns returns the part of a worker's memory that runs may take, in bytes. It is 0, which means unknown, if the total is.
func MemoryForRuns(total int64) int64 { return max(total/2, total-total/16-ownMemory) }
