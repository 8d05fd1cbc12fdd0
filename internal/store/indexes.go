package store

import "sync"

// Indexes caches a run directory's index files, which do not change once written. A caller that repeatedly opens a live
// run then reads only the new ones. The zero value is an empty cache. It is safe for concurrent use.
type Indexes struct {
	// Skim skips verifying the files' digests, which mostly cover chain states and take nine tenths of the time. Use it
	// for live plots, not for results. Draws have their own checksums.
	Skim bool

	mu     sync.Mutex // guards what follows
	files  map[int][]blockRecord
	blocks int
	frozen bool // no more files are added
}

// mostKnown is the cache's capacity in blocks, about 25 MB. Further files are read each time.
const mostKnown = 1 << 17

// Open is like the function Open but uses the cache. dir must be the same in every call.
func (x *Indexes) Open(dir string) (*Reader, error) { return open(dir, x) }

// read returns the records of index file n, which remain owned by x. A nil x caches nothing.
func (x *Indexes) read(dir string, run *Run, n int) ([]blockRecord, error) {
	if x == nil {
		return readIndex(dir, run, n)
	}
	x.mu.Lock()
	records, ok := x.files[n]
	x.mu.Unlock()
	if ok {
		return records, nil
	}
	parse := parseIndex
	if x.Skim {
		parse = skimIndex
	}
	records, err := readIndexBy(parse, dir, run, n)
	if err != nil {
		return nil, err
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	if _, ok := x.files[n]; !ok && !x.frozen && x.blocks+len(records) <= mostKnown {
		if x.files == nil {
			x.files = map[int][]blockRecord{}
		}
		x.files[n] = records
		x.blocks += len(records)
	}
	return records, nil
}

// forget removes index file n from the cache.
func (x *Indexes) forget(n int) {
	if x == nil {
		return
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	x.blocks -= len(x.files[n])
	delete(x.files, n)
}
