package replica

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"sync"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"go.etcd.io/bbolt"

	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/system/dirlock"
)

// plainLog keeps Raft's log and votes in memory and in an append-only file. It needs neither flock nor mmap.
//
// The file is plainMagic and then a line for each change: the CRC-32 of the rest in eight hexadecimal digits, and a
// plainRecord in JSON. It is rewritten when it is opened and when entries are deleted.
type plainLog struct {
	raft.LogStore // the entries in memory
	path          string
	fence         dirlock.Fence

	mu     sync.Mutex // guards the fields below
	values map[string][]byte
	file   *os.File // nil if the file must be rewritten before the next change
}

const (
	plainMagic     = "drey raft log 1\n"
	checksumDigits = 8
)

// plainRecord is one atomic change.
type plainRecord struct {
	Entries []*raft.Log       `json:"entries,omitempty"`
	Values  map[string][]byte `json:"values,omitempty"`
}

func checksum(text []byte) []byte {
	return fmt.Appendf(nil, "%0*x", checksumDigits, crc32.ChecksumIEEE(text))
}

func (r plainRecord) write(out io.Writer) error {
	text, err := json.Marshal(r)
	if err != nil {
		return err
	}
	text = append(text, '\n')
	_, err = out.Write(append(checksum(text), text...))
	return err
}

func isPlainLog(path string) bool {
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer f.Close()
	head, _ := io.ReadAll(io.LimitReader(f, int64(len(plainMagic))))
	return string(head) == plainMagic
}

func newPlainLog(path string, fence dirlock.Fence) *plainLog {
	return &plainLog{LogStore: raft.NewInmemStore(), path: path, fence: fence, values: map[string][]byte{}}
}

// openPlainLog opens or creates a log, or converts one of bbolt.
func openPlainLog(path string, fence dirlock.Fence) (*plainLog, error) {
	p := newPlainLog(path, fence)
	content, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	if records, plain := bytes.CutPrefix(content, []byte(plainMagic)); plain || len(content) == 0 {
		err = p.replay(records)
	} else if err = p.importBolt(content); err != nil {
		err = fmt.Errorf("read it with bbolt, for which TMPDIR must have file locks: %w", err)
	}
	if err != nil {
		return nil, err
	}
	return p, p.rewrite()
}

// replay applies the records of a file. A crash may have torn the last one, which was then never acknowledged.
func (p *plainLog) replay(records []byte) error {
	at := 0
	for line := range bytes.Lines(records) {
		var r plainRecord
		text := line[min(checksumDigits, len(line)):]
		intact := bytes.HasPrefix(line, checksum(text)) && json.Unmarshal(text, &r) == nil
		for _, entry := range r.Entries {
			intact = intact && entry != nil
		}
		switch {
		case !intact && at+len(line) == len(records):
			return nil
		case !intact:
			return fmt.Errorf("it is damaged at byte %d: restore it from a copy", len(plainMagic)+at)
		}
		if err := p.apply(r); err != nil {
			return err
		}
		at += len(line)
	}
	return nil
}

// importBolt loads the content of a bbolt file through a temporary copy, which bbolt can lock.
func (p *plainLog) importBolt(content []byte) error {
	f, err := os.CreateTemp("", "drey-raft-")
	if err != nil {
		return err
	}
	defer os.Remove(f.Name())
	_, err = f.Write(content)
	if err = errors.Join(err, f.Close()); err != nil {
		return err
	}
	entries, err := raftboltdb.NewBoltStore(f.Name())
	if err != nil {
		return err
	}
	if err := errors.Join(eachEntry(entries, p.LogStore.StoreLog), entries.Close()); err != nil {
		return err
	}
	db, err := bbolt.Open(f.Name(), 0o600, nil) // raft-boltdb can't list its keys
	if err != nil {
		return err
	}
	defer db.Close()
	return db.View(func(tx *bbolt.Tx) error {
		return tx.Bucket([]byte("conf")).ForEach(func(key, value []byte) error {
			p.values[string(key)] = bytes.Clone(value)
			return nil
		})
	})
}

// eachEntry visits a log's entries in order. Installing a snapshot may have left a gap between them.
func eachEntry(log raft.LogStore, visit func(*raft.Log) error) error {
	first, err := log.FirstIndex()
	if err != nil {
		return err
	}
	last, err := log.LastIndex()
	for i := first; i <= last && err == nil; i++ {
		entry := new(raft.Log)
		if err = log.GetLog(i, entry); err == nil {
			err = visit(entry)
		} else if errors.Is(err, raft.ErrLogNotFound) {
			err = nil
		}
	}
	return err
}

func (p *plainLog) apply(r plainRecord) error {
	maps.Copy(p.values, r.Values)
	return p.LogStore.StoreLogs(r.Entries)
}

// rewrite replaces the file by one with the state in memory.
func (p *plainLog) rewrite() error {
	p.closeFile()
	err := p.fence.Replace(p.path, 0o600, func(file io.Writer) error {
		out := bufio.NewWriter(file)
		_, _ = out.WriteString(plainMagic) // Flush reports the error
		writeEntry := func(entry *raft.Log) error { return plainRecord{Entries: []*raft.Log{entry}}.write(out) }
		return errors.Join(plainRecord{Values: p.values}.write(out), eachEntry(p.LogStore, writeEntry), out.Flush())
	})
	if err == nil {
		err = store.OS{}.SyncDir(filepath.Dir(p.path))
	}
	if err == nil {
		p.file, err = p.fence.OpenFile(p.path)
	}
	return err
}

func (p *plainLog) closeFile() {
	if p.file != nil {
		_ = p.file.Close() // all that was acknowledged has been synced
		p.file = nil
	}
}

// commit makes a change durable, and then applies it.
func (p *plainLog) commit(r plainRecord) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.file == nil {
		if err := p.rewrite(); err != nil {
			return err
		}
	}
	_, err := p.file.Seek(0, io.SeekEnd)
	if err == nil {
		err = errors.Join(r.write(p.file), p.file.Sync())
	}
	if err != nil {
		p.closeFile() // it may end in a part of the record
		return err
	}
	return p.apply(r)
}

func (p *plainLog) StoreLog(entry *raft.Log) error { return p.StoreLogs([]*raft.Log{entry}) }

func (p *plainLog) StoreLogs(entries []*raft.Log) error {
	return p.commit(plainRecord{Entries: entries})
}

func (p *plainLog) DeleteRange(first, last uint64) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	return errors.Join(p.LogStore.DeleteRange(first, last), p.rewrite())
}

func (p *plainLog) Set(key, value []byte) error {
	return p.commit(plainRecord{Values: map[string][]byte{string(key): bytes.Clone(value)}})
}

func (p *plainLog) Get(key []byte) ([]byte, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	value, ok := p.values[string(key)]
	if !ok {
		return nil, raftboltdb.ErrKeyNotFound
	}
	return bytes.Clone(value), nil
}

func (p *plainLog) SetUint64(key []byte, value uint64) error {
	return p.Set(key, binary.BigEndian.AppendUint64(nil, value))
}

func (p *plainLog) GetUint64(key []byte) (n uint64, err error) {
	value, err := p.Get(key)
	if err == nil {
		_, err = binary.Decode(value, binary.BigEndian, &n)
	}
	return n, err
}

func (p *plainLog) Close() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.closeFile()
	return nil
}
