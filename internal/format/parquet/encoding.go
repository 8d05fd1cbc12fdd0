package parquet

import (
	"encoding/binary"
	"errors"
	"fmt"
)

// hybrid reads n numbers of so many bits, in runs of one number and in groups of eight that are packed.
func hybrid(b []byte, width, n int) ([]uint32, error) {
	if width > 32 {
		return nil, fmt.Errorf("numbers of %d bits", width)
	}
	out := make([]uint32, 0, n)
	mask := uint64(1)<<width - 1
	for len(out) < n {
		head, used := binary.Uvarint(b)
		if used <= 0 {
			return nil, errShort
		}
		b = b[used:]
		count := head >> 1
		if head&1 == 0 { // a run
			size := (width + 7) / 8
			if size > len(b) || count == 0 {
				return nil, errShort
			}
			var x [4]byte
			copy(x[:], b[:size])
			b = b[size:]
			for range min(count, uint64(n-len(out))) {
				out = append(out, binary.LittleEndian.Uint32(x[:])&uint32(mask))
			}
			continue
		}
		wanted := int(min(count, uint64(n))) * 8 // the last group may have more numbers than are wanted, and then fewer bytes
		wanted = min(wanted, n-len(out))
		if count == 0 || (wanted*width+7)/8 > len(b) {
			return nil, errShort
		}
		for i := range wanted {
			out = append(out, uint32(unpack(b, i*width)&mask))
		}
		b = b[min(count*uint64(width), uint64(len(b))):]
	}
	return out, nil
}

// unpack returns the 57 bits or more that begin at a bit, those after the end as zeros.
func unpack(b []byte, bit int) uint64 {
	if b = b[min(bit/8, len(b)):]; len(b) >= 8 {
		return binary.LittleEndian.Uint64(b) >> (bit % 8)
	}
	var last [8]byte
	copy(last[:], b)
	return binary.LittleEndian.Uint64(last[:]) >> (bit % 8)
}

// differences reads numbers that are stored as differences (DELTA_BINARY_PACKED): all of the encoding, and what follows it.
func differences(b []byte, n int) (out []int64, rest []byte, err error) {
	d := &decoder{in: b}
	block, minis, total := d.uvarint(), d.uvarint(), d.uvarint()
	value := d.int()
	if d.err != nil {
		return nil, nil, d.err
	}
	if block == 0 || block > 1<<20 || minis == 0 || minis > block || block%minis != 0 || block/minis%8 != 0 {
		return nil, nil, fmt.Errorf("blocks of %d numbers in %d parts", block, minis)
	}
	if total != uint64(n) {
		return nil, nil, fmt.Errorf("%d numbers where %d are wanted", total, n)
	}
	if n == 0 {
		return nil, d.in, nil
	}
	out = append(make([]int64, 0, n), value)
	each := int(block / minis)
	for len(out) < n && d.err == nil {
		least, widths := d.int(), d.take(minis)
		for _, width := range widths {
			if len(out) == n {
				break
			}
			if width > 64 {
				return nil, nil, fmt.Errorf("differences of %d bits", width)
			}
			packed := d.take(uint64(each) * uint64(width) / 8)
			for i := 0; i < each && len(out) < n && d.err == nil; i++ {
				value += least + int64(wide(packed, i*int(width), int(width)))
				out = append(out, value)
			}
		}
	}
	return out, d.in, d.err
}

// wide returns the number of up to 64 bits that begins at a bit.
func wide(b []byte, bit, width int) uint64 {
	if width == 0 {
		return 0
	}
	x := unpack(b, bit)
	if have := 64 - bit%8; have < width {
		x |= unpack(b, bit+have) << have
	}
	return x << (64 - width) >> (64 - width)
}

// deltas reads integers of so many bytes that are stored as differences.
func (p *Page) deltas(b []byte, size int) error {
	values, _, err := differences(b, p.N)
	if err != nil {
		return err
	}
	p.Fixed = make([]byte, 0, p.N*size+8)
	for _, x := range values {
		p.Fixed = binary.LittleEndian.AppendUint64(p.Fixed, uint64(x))[:len(p.Fixed)+size]
	}
	return nil
}

// lengths reads n texts whose lengths stand before them (DELTA_LENGTH_BYTE_ARRAY), and returns what follows them.
func lengths(b []byte, n int) (out [][]byte, rest []byte, err error) {
	sizes, b, err := differences(b, n)
	if err != nil {
		return nil, nil, err
	}
	out = make([][]byte, n)
	for i, size := range sizes {
		if size < 0 || size > int64(len(b)) {
			return nil, nil, errShort
		}
		out[i], b = b[:size], b[size:]
	}
	return out, b, nil
}

// prefixes reads texts that begin with a part of the one before (DELTA_BYTE_ARRAY).
func (p *Page) prefixes(b []byte) error {
	shared, b, err := differences(b, p.N)
	if err != nil {
		return err
	}
	ends, _, err := lengths(b, p.N)
	if err != nil {
		return err
	}
	var before []byte
	for i, end := range ends {
		if shared[i] < 0 || shared[i] > int64(len(before)) {
			return errors.New("a text begins with more of the one before than that has")
		}
		before = append(before[:shared[i]:shared[i]], end...)
		p.Texts = append(p.Texts, before)
	}
	return nil
}

// prefixesOf is prefixes for values that all have so many bytes.
func (p *Page) prefixesOf(b []byte, size int) error {
	if err := p.prefixes(b); err != nil {
		return err
	}
	for _, x := range p.Texts {
		if len(x) != size {
			return fmt.Errorf("a value of %d bytes where all have %d", len(x), size)
		}
		p.Fixed = append(p.Fixed, x...)
	}
	p.Texts = nil
	return nil
}

// join puts together values of which all first bytes come first, then all second ones, and so on (BYTE_STREAM_SPLIT).
func join(b []byte, size int) []byte {
	n := len(b) / size
	out := make([]byte, len(b))
	for k := range size {
		for i, x := range b[k*n : (k+1)*n] {
			out[i*size+k] = x
		}
	}
	return out
}

// split is the inverse of join. It writes to dst, which has the size of b.
func split(dst, b []byte, size int) {
	n := len(b) / size
	for k := range size {
		part := dst[k*n : (k+1)*n]
		for i := range part {
			part[i] = b[i*size+k]
		}
	}
}
