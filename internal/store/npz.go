package store

import (
	"archive/zip"
	"encoding/binary"
	"fmt"
	"io"
	"math"
	"strings"
)

// WriteNPZ writes a NumPy .npz archive with one array per selected site and statistic, of shape chains × draws × the
// site's shape and named by Array.ColumnName. The arrays are uncompressed and aligned to npyAlign, so they can be
// memory-mapped.
func (r *Reader) WriteNPZ(w io.Writer, sel Selection) error {
	arrays, err := r.Selected(sel)
	if err != nil {
		return err
	}
	out := &npzWriter{w: w}
	out.zip = zip.NewWriter(out)
	for _, a := range arrays {
		if err := out.add(a, sel.Phase); err != nil {
			return fmt.Errorf("export: %w", err)
		}
	}
	if err := out.zip.Close(); err != nil {
		return fmt.Errorf("export: %w", err)
	}
	return nil
}

// npzWriter writes an archive and tracks its offset.
type npzWriter struct {
	zip  *zip.Writer
	w    io.Writer
	at   int64 // bytes written
	owed int64 // trailer bytes that package zip defers until the next entry
}

func (z *npzWriter) Write(b []byte) (int, error) {
	n, err := z.w.Write(b)
	z.at += int64(n)
	return n, err
}

// add writes an array as an entry of the archive.
func (z *npzWriter) add(a *Array, phase Phase) error {
	if err := z.zip.Flush(); err != nil {
		return err
	}
	header := &zip.FileHeader{Name: a.ColumnName() + ".npy", Method: zip.Store}
	header.Extra = filler(z.at + z.owed + zipHeader + int64(len(header.Name)))
	entry, err := z.zip.CreateHeader(header)
	if err != nil {
		return err
	}
	chains, draws, size := a.r.run.Settings.Chains, a.r.Len(phase), int64(0)
	write := func(b []byte) error {
		size += int64(len(b))
		_, err := entry.Write(b)
		return err
	}
	if err := write(npyHeader(a.site.DType, append([]int{chains, draws}, a.site.Shape...))); err != nil {
		return err
	}
	err = a.raw(phase, chains, draws, write)
	z.owed = zipDescriptor
	if size >= math.MaxUint32 {
		z.owed = zip64Descriptor
	}
	return err
}

// raw calls write with the first draws of each chain, piece by piece.
func (a *Array) raw(phase Phase, chains, draws int, write func([]byte) error) error {
	r := a.r
	r.mu.Lock()
	defer r.mu.Unlock()
	var piece []byte
	for chain := range chains {
		err := a.pieces(phase, chain, 0, draws, func(v view, row, n int) error {
			piece = v.appendRaw(piece[:0], r.cols[a.col].width, row, n)
			return write(piece)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// pieces calls f with a chain's draws [first, end), as n rows of a view starting at row. The caller holds the reader's
// lock.
func (a *Array) pieces(phase Phase, chain, first, end int, f func(v view, row, n int) error) error {
	return a.r.along(phase, chain, first, end, func(b *extent, row, n int) error {
		v, err := a.r.whole(b, a.col)
		if err != nil {
			return err
		}
		return f(v, row, n)
	})
}

// AppendRaw appends a chain's draws [first, end) to dst: little-endian, row by row, one byte per Bool.
func (a *Array) AppendRaw(dst []byte, chain, first, end int) ([]byte, error) {
	if chain < 0 || chain >= a.shape[0] || first < 0 || first > end || end > a.shape[1] {
		return dst, fmt.Errorf("draws %d to %d of chain %d of %s, which has shape %v", first, end, chain, a.site.Name, a.shape)
	}
	a.r.mu.Lock()
	defer a.r.mu.Unlock()
	err := a.pieces(a.phase, chain, first, end, func(v view, row, n int) error {
		dst = v.appendRaw(dst, a.r.cols[a.col].width, row, n)
		return nil
	})
	return dst, err
}

const (
	// npyAlign is the alignment of data in .npy files: numpy.lib.format.ARRAY_ALIGN.
	npyAlign = 64
	// zipHeader is the size of an entry's local header without its name and extra field: APPNOTE.TXT 4.3.7.
	zipHeader = 30
	// zipDescriptor and zip64Descriptor are the sizes of what follows an entry, with a signature: APPNOTE.TXT 4.3.9.
	zipDescriptor, zip64Descriptor = 16, 24
	// fillerID marks a padding extra field, as written by Android's zipalign.
	fillerID = 0xd935
	// fillerHeader is the size of its identifier and length.
	fillerHeader = 4
)

// filler returns an extra field that aligns data which would otherwise start at offset at.
func filler(at int64) []byte {
	n := (npyAlign - (at+fillerHeader)%npyAlign) % npyAlign
	field := binary.LittleEndian.AppendUint16(nil, fillerID)
	return append(binary.LittleEndian.AppendUint16(field, uint16(n)), make([]byte, n)...)
}

// npyTypes are NumPy's names of the element types.
var npyTypes = map[DType]string{F64: "<f8", F32: "<f4", I32: "<i4", I64: "<i8", U32: "<u4", U64: "<u8", Bool: "|b1"}

// npyHeader returns the header of a row-major array: numpy.lib.format, version 1.0.
func npyHeader(d DType, shape []int) []byte {
	var sizes strings.Builder
	for _, n := range shape {
		fmt.Fprintf(&sizes, "%d, ", n)
	}
	text := fmt.Sprintf("{'descr': '%s', 'fortran_order': False, 'shape': (%s), }", npyTypes[d], strings.TrimSuffix(sizes.String(), " "))
	const before = len("\x93NUMPY") + 2 + 2 // version and length
	text += strings.Repeat(" ", (npyAlign-(before+len(text)+1)%npyAlign)%npyAlign) + "\n"
	out := append([]byte("\x93NUMPY\x01\x00"), 0, 0)
	binary.LittleEndian.PutUint16(out[len(out)-2:], uint16(len(text)))
	return append(out, text...)
}
