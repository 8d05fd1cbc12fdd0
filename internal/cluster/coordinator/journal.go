package coordinator

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"sync"

	"github.com/drey-sampler/drey/internal/system/dirlock"
)

// Journal is a state machine backed by a write-ahead log, which replaces Raft on a single computer. Each command is
// logged before it is applied, so reopening a journal restores its state. A record torn by a crash was never
// acknowledged. A Journal is safe for concurrent use.
type Journal struct {
	dir       string
	fence     dirlock.Fence
	durable   func(*os.File) error // syncs the log or its directory
	compactAt int64                // log size that triggers compaction into a snapshot

	mu      sync.Mutex // guards the fields below
	machine *Machine
	file    *os.File
	size    int64
	index   uint64 // index of the last command, starting at 1
	broken  error  // set once the contents on disk are unknown
}

// The journal's file names, the log's header, and the log size that triggers compaction.
const (
	journalFile    = "coordinator.log"
	snapshotFile   = "coordinator.snapshot"
	journalMagic   = "drey-log\x01\x00\x00\x00"
	journalCompact = 4 << 20
)

// Record layout, little-endian: the length (u32) and the CRC-32C of those four bytes (u32), so that a corrupt length is
// never trusted; then the CRC-32C of the rest (u32), the command's index (u64) and the command.
const (
	recordHead = 8
	recordFix  = 12
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// OpenJournal opens or creates the journal in dir, under the caller's lock on it. durable syncs a file or
// directory: it is (*os.File).Sync, or a function that defers the sync.
func OpenJournal(dir string, fence dirlock.Fence, durable func(*os.File) error) (*Journal, error) {
	return openJournal(dir, fence, durable, journalCompact)
}

func openJournal(dir string, fence dirlock.Fence, durable func(*os.File) error, compact int64) (*Journal, error) {
	j := &Journal{dir: dir, fence: fence, durable: durable, compactAt: compact, machine: new(Machine)}
	if err := j.readSnapshot(); err != nil {
		return nil, err
	}
	f, err := fence.OpenFile(filepath.Join(dir, journalFile))
	if err != nil {
		return nil, err
	}
	j.file = f
	if err := j.replay(); err != nil {
		_ = f.Close()
		return nil, err
	}
	return j, nil
}

// readSnapshot loads the snapshot and its index, if there is one.
func (j *Journal) readSnapshot() error {
	path := filepath.Join(j.dir, snapshotFile)
	b, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	if len(b) < 8 {
		return fmt.Errorf("%s is damaged: restore it from a copy", path)
	}
	j.index = binary.LittleEndian.Uint64(b)
	if j.machine, err = Decode(b[8:]); err != nil {
		return fmt.Errorf("%w (in %s)", err, path)
	}
	return nil
}

// replay applies the commands logged after the snapshot and truncates a torn final record.
func (j *Journal) replay() error {
	b, err := io.ReadAll(j.file)
	if err != nil {
		return fmt.Errorf("read the log: %w", err)
	}
	if len(b) < len(journalMagic) || len(bytes.Trim(b, "\x00")) == 0 { // some file systems leave zeros after a crash
		return j.writeHeader()
	}
	if string(b[:len(journalMagic)]) != journalMagic {
		return fmt.Errorf("%s is not a coordinator's log, or is from another version", j.file.Name())
	}
	at := len(journalMagic)
	for at < len(b) {
		n, cmd, index, err := parseRecord(b[at:])
		if errors.Is(err, errTorn) {
			break
		}
		if err == nil && index > j.index+1 {
			err = fmt.Errorf("command %d follows command %d", index, j.index)
		}
		if err != nil {
			return fmt.Errorf("%s is damaged at byte %d: %w: restore it from a copy", j.file.Name(), at, err)
		}
		if index == j.index+1 { // earlier commands are in the snapshot
			j.machine.Apply(cmd)
			j.index = index
		}
		at += n
	}
	return j.truncate(int64(at))
}

// writeHeader initialises an empty log.
func (j *Journal) writeHeader() error {
	if err := j.truncate(0); err != nil {
		return err
	}
	if _, err := j.file.Write([]byte(journalMagic)); err != nil {
		return fmt.Errorf("write the log: %w", err)
	}
	j.size = int64(len(journalMagic))
	return syncDir(j.dir, j.durable) // the header is synced with the first command that needs a sync
}

// truncate cuts the log to size bytes and appends from there.
func (j *Journal) truncate(size int64) error {
	if err := j.file.Truncate(size); err != nil {
		return fmt.Errorf("truncate the log: %w", err)
	}
	if _, err := j.file.Seek(size, io.SeekStart); err != nil {
		return fmt.Errorf("truncate the log: %w", err)
	}
	j.size = size
	return nil
}

// errTorn means that the log ends in a record that a crash left incomplete.
var errTorn = errors.New("the last record is incomplete")

func appendRecord(dst []byte, index uint64, command []byte) []byte {
	var head [4]byte
	binary.LittleEndian.PutUint32(head[:], uint32(len(command)))
	dst = append(dst, head[:]...)
	dst = binary.LittleEndian.AppendUint32(dst, crc32.Checksum(head[:], castagnoli))
	body := binary.LittleEndian.AppendUint64(nil, index)
	body = append(body, command...)
	dst = binary.LittleEndian.AppendUint32(dst, crc32.Checksum(body, castagnoli))
	return append(dst, body...)
}

// parseRecord returns the first record in b and its length in bytes. It returns errTorn if the record is incomplete and
// nothing follows it, in which case no acknowledged command is lost. Some file systems leave zeros in place of an
// interrupted write.
func parseRecord(b []byte) (n int, cmd Command, index uint64, err error) {
	if len(b) < recordHead {
		return 0, nil, 0, errTorn
	}
	unwritten := len(bytes.Trim(b[recordHead:], "\x00")) == 0
	if crc32.Checksum(b[:4], castagnoli) != binary.LittleEndian.Uint32(b[4:]) {
		if unwritten {
			return 0, nil, 0, errTorn
		}
		return 0, nil, 0, errors.New("a record's length does not match its checksum")
	}
	n = recordHead + recordFix + int(binary.LittleEndian.Uint32(b))
	if n > len(b) {
		return 0, nil, 0, errTorn
	}
	body := b[recordHead+4 : n]
	if crc32.Checksum(body, castagnoli) != binary.LittleEndian.Uint32(b[recordHead:]) {
		if n == len(b) || unwritten {
			return 0, nil, 0, errTorn
		}
		return 0, nil, 0, errors.New("a record does not match its checksum")
	}
	cmd, err = DecodeCommand(body[8:])
	return n, cmd, binary.LittleEndian.Uint64(body), err
}

// Propose logs a command and applies it. On error, such as a full disk, the command was not applied.
func (j *Journal) Propose(ctx context.Context, cmd Command) (Result, error) {
	if err := ctx.Err(); err != nil {
		return Result{}, err
	}
	wire := EncodeCommand(cmd)
	own, err := DecodeCommand(wire) // copy it: the machine retains slices of the command
	if err != nil {
		return Result{}, err
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.broken != nil {
		return Result{}, j.broken
	}
	if err := j.write(appendRecord(nil, j.index+1, wire), needsSync(cmd)); err != nil {
		return Result{}, err
	}
	j.index++
	out := j.machine.Apply(own)
	if j.size >= j.compactAt {
		// If there is no room for a snapshot the log keeps growing, and the next command retries.
		if err := j.writeSnapshot(); err == nil {
			j.broken = j.compactLog()
		}
	}
	return out, nil
}

// needsSync reports whether a command must survive a power failure once acknowledged. Ticks and worker bookkeeping need
// not: the workers do not survive it either, and syncing a commit also syncs everything before it.
func needsSync(cmd Command) bool {
	switch x := cmd.(type) {
	case *Timed:
		return needsSync(x.Command)
	case *Tick, *Renew, *Register, *Acquire, *Release, *Drain, *Compiled:
		return false
	}
	return true
}

// write appends a record atomically.
func (j *Journal) write(record []byte, sync bool) error {
	if _, err := j.file.Write(record); err != nil {
		err = fmt.Errorf("write the log: %w", err)
		if cut := j.truncate(j.size); cut != nil {
			j.broken = errors.Join(err, cut)
		}
		return err
	}
	if sync {
		if err := j.durable(j.file); err != nil {
			// The kernel may have dropped the dirty pages, so only reopening reveals what is on disk.
			j.broken = fmt.Errorf("write the log: %w: open the run again", err)
			return j.broken
		}
	}
	j.size += int64(len(record))
	return nil
}

// writeSnapshot writes the state to a temporary file, syncs it and renames it over the previous snapshot.
func (j *Journal) writeSnapshot() error {
	err := j.fence.Replace(filepath.Join(j.dir, snapshotFile), 0o666, func(out io.Writer) error {
		_, err := out.Write(append(binary.LittleEndian.AppendUint64(nil, j.index), j.machine.Encode()...))
		return err
	})
	if err != nil {
		return err
	}
	return syncDir(j.dir, (*os.File).Sync)
}

// compactLog empties the log once the snapshot covers all of it. A crash before this is harmless: replay skips commands
// up to the snapshot's index.
func (j *Journal) compactLog() error {
	if err := j.truncate(int64(len(journalMagic))); err != nil {
		return err
	}
	return j.file.Sync()
}

// syncDir syncs a directory's entries on systems that support it.
func syncDir(dir string, durable func(*os.File) error) error {
	if runtime.GOOS == "windows" {
		return nil
	}
	d, err := os.Open(dir)
	if err != nil {
		return err
	}
	return errors.Join(durable(d), d.Close())
}

// View calls f with the state machine, which f must not modify or retain.
func (j *Journal) View(f func(*Machine)) {
	j.mu.Lock()
	defer j.mu.Unlock()
	f(j.machine)
}

// Close closes the log. The journal cannot be used afterwards.
func (j *Journal) Close() error {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.broken == nil {
		j.broken = errors.New("the log is closed")
	}
	if err := j.file.Close(); err != nil { // everything that needs a sync has been synced
		return fmt.Errorf("close the log: %w", err)
	}
	return nil
}
