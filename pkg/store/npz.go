package store

import (
	"archive/zip"
	"encoding/binary"
	"fmt"
	"io"
	"math"
	"strings"
)

// WriteNPZ writes NumPy's archive of arrays: one for each of the selected sites and statistics, of the shape chains × draws × that of
// the site, named as a column of it is. The arrays are not compressed and begin at multiples of npyAlign, so that a program can map them
// into memory in the place of reading them.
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

// npzWriter writes an archive and knows where it is in it.
type npzWriter struct {
	zip  *zip.Writer
	w    io.Writer
	at   int64 // bytes written
	owed int64 // bytes that the zip package writes after an entry, but only before the next one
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

// raw calls write with the first draws of each chain, a piece after the other.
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

// pieces calls f with some draws of a chain: so many rows of a view, from one on. The caller holds the reader's lock.
func (a *Array) pieces(phase Phase, chain, first, end int, f func(v view, row, n int) error) error {
	return a.r.along(phase, chain, first, end, func(b *extent, row, n int) error {
		v, err := a.r.whole(b, a.col)
		if err != nil {
			return err
		}
		return f(v, row, n)
	})
}

// AppendRaw appends the elements of the draws first … end−1 of a chain to dst: little-endian, row by row, a Bool a byte.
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
	// fillerID marks an extra field that has nothing to say: Android's zipalign writes it.
	fillerID = 0xd935
	// fillerHeader is the size of its identifier and length.
	fillerHeader = 4
)

// filler returns an extra field after which what follows it, at the given place without it, is aligned.
func filler(at int64) []byte {
	n := (npyAlign - (at+fillerHeader)%npyAlign) % npyAlign
	field := binary.LittleEndian.AppendUint16(nil, fillerID)
	return append(binary.LittleEndian.AppendUint16(field, uint16(n)), make([]byte, n)...)
}

// npyTypes are NumPy's names of the element types.
var npyTypes = map[DType]string{F64: "<f8", F32: "<f4", I32: "<i4", I64: "<i8", U32: "<u4", U64: "<u8", Bool: "|b1"}

// npyHeader returns what stands before the data of an array in row-major order: numpy.lib.format, version 1.0.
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
