package store

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
)

// catalog lists a run's consolidated blocks and their locations: draws in tables, states in states files. These files
// are immutable. When a new catalog replaces an old one, files that it no longer names are deleted.
type catalog struct {
	Generation uint64 `json:"generation"` // from 1
	Segments   int    `json:"segments"`   // lower segment numbers are never reused: an old reader may still ask for them
	Files      int    `json:"files"`      // next number for a table or a states file
	Parts      []part `json:"parts"`
	Beyond     part   `json:"beyond"` // surplus draws: those that the last blocks had beyond the target at the time

	blocks []blockRecord // each pack's leading blocks, in order; their file field is the states file
}

// part is the output of one consolidation. Its tables, concatenated, hold its runs in order, each chain by chain.
type part struct {
	States int         `json:"states"` // number of the file with its blocks' end states
	Bytes  int64       `json:"bytes"`  // in-memory size of its draws
	Runs   []partRun   `json:"runs"`
	Tables []partTable `json:"tables"`
}

// partRun is a range of draws of consecutive chains.
type partRun struct {
	Chain  int   `json:"chain"` // the first
	Chains int   `json:"chains"`
	Phase  Phase `json:"phase"`
	First  int64 `json:"first"`
	Draws  int   `json:"draws"` // per chain
}

// partTable gives a table's number and the row count of each row group.
type partTable struct {
	Number int   `json:"number"`
	Groups []int `json:"groups"`
	// Sum is the CRC-32C of the file; Digests are the SHA-256 of the values of each row group. Catalogs of earlier versions lack them.
	Sum     uint32   `json:"crc32c,omitempty"`
	Digests [][]byte `json:"digests,omitempty"`
}

// Catalog file layout, little-endian: magic, format, run ID (16 bytes), the length and JSON of the catalog, block
// count, each block's index header and state location, and the SHA-256 of all preceding bytes.
var catalogFrame = frame{
	magic: "drey-cat", format: 1, name: "catalog",
	damaged: errors.New("the catalog is damaged (its digest does not match): restore it from a copy"),
}

// catalogHeader is a block in the catalog.
type catalogHeader struct {
	Block  indexHeader
	States uint32 // number of the file
	Offset uint64
}

var catalogHeaderBytes = binary.Size(catalogHeader{})

func (c *catalog) encode(runID string) ([]byte, error) {
	out, err := catalogFrame.begin(runID)
	if err != nil {
		return nil, err
	}
	head, err := json.Marshal(c)
	if err != nil {
		return nil, fmt.Errorf("catalog: %w", err)
	}
	out = append(binary.LittleEndian.AppendUint32(out, uint32(len(head))), head...)
	out = binary.LittleEndian.AppendUint32(out, uint32(len(c.blocks)))
	out = slices.Grow(out, len(c.blocks)*catalogHeaderBytes)
	for i := range c.blocks {
		b := &c.blocks[i]
		if out, err = binary.Append(out, binary.LittleEndian, &catalogHeader{b.header(), uint32(b.file), uint64(b.state)}); err != nil {
			return nil, fmt.Errorf("catalog: %w", err)
		}
	}
	return seal(out), nil
}

func parseCatalog(b []byte, runID string) (*catalog, error) {
	body, err := catalogFrame.open(b, runID, 8)
	if err != nil {
		return nil, err
	}
	body = body[frameHead:]
	n := uint64(binary.LittleEndian.Uint32(body))
	if n > uint64(len(body)-8) {
		return nil, catalogFrame.damaged
	}
	c := new(catalog)
	if err := json.Unmarshal(body[4:4+n], c); err != nil {
		return nil, catalogFrame.damaged
	}
	count, body := binary.LittleEndian.Uint32(body[4+n:]), body[8+n:]
	if uint64(count)*uint64(catalogHeaderBytes) != uint64(len(body)) {
		return nil, catalogFrame.damaged
	}
	c.blocks = make([]blockRecord, count)
	for i := range c.blocks {
		var h catalogHeader
		if _, err := binary.Decode(body[i*catalogHeaderBytes:], binary.LittleEndian, &h); err != nil || !h.Block.sound() {
			return nil, catalogFrame.damaged
		}
		c.blocks[i] = h.Block.record()
		c.blocks[i].gathered, c.blocks[i].file, c.blocks[i].state = true, int(h.States), int64(h.Offset)
	}
	return c, nil
}

// readCatalog returns the catalog of a run directory, an empty one if it has none.
func readCatalog(dir string, run *Run) (*catalog, error) {
	path := filepath.Join(dir, catalogFile)
	b, err := readFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return new(catalog), nil
	}
	if err != nil {
		return nil, err
	}
	c, err := parseCatalog(b, run.ID)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return c, nil
}

// names returns the names of the files that the catalog names.
func (c *catalog) names() map[string]bool {
	out := map[string]bool{}
	for i := range c.Parts {
		out[statesName(c.Parts[i].States)] = true
		for _, t := range c.Parts[i].Tables {
			out[drawsName(t.Number)] = true
		}
	}
	for _, t := range c.Beyond.Tables {
		out[beyondName(t.Number)] = true
	}
	return out
}

// heads returns how many blocks of each pack the catalog has.
func (c *catalog) heads() map[uint32]uint64 {
	out := map[uint32]uint64{}
	for i := range c.blocks {
		out[c.blocks[i].pack]++
	}
	return out
}
