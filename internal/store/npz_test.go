package store

import (
	"archive/zip"
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"math"
	"strings"
	"testing"
)

// TestWriteNPZ reads what was written by the rules of zip and of numpy.lib.format.
func TestWriteNPZ(t *testing.T) {
	r := exported(t)
	var b bytes.Buffer
	if err := r.WriteNPZ(&b, Selection{Stats: true}); err != nil {
		t.Fatal(err)
	}
	z, err := zip.NewReader(bytes.NewReader(b.Bytes()), int64(b.Len()))
	if err != nil {
		t.Fatal(err)
	}
	arrays := map[string][]byte{}
	var about []string
	for _, f := range z.File {
		at, err := f.DataOffset()
		if err != nil || f.Method != zip.Store || at%npyAlign != 0 {
			t.Errorf("%s begins at %d, %v", f.Name, at, err)
		}
		in, err := f.Open()
		if err != nil {
			t.Fatal(err)
		}
		text, err := io.ReadAll(in) // which compares the checksum
		if err != nil {
			t.Fatal(err)
		}
		end := 10 + int(binary.LittleEndian.Uint16(text[8:]))
		if string(text[:8]) != "\x93NUMPY\x01\x00" || end%npyAlign != 0 || text[end-1] != '\n' {
			t.Errorf("%s has the header %q", f.Name, text[:end])
		}
		about = append(about, f.Name+" "+strings.TrimSpace(string(text[10:end])))
		arrays[strings.TrimSuffix(f.Name, ".npy")] = text[end:]
	}
	want := ""
	for _, a := range []struct{ name, descr, shape string }{
		{"lp", "<f8", "2, 2,"}, {"energy", "<f8", "2, 2,"}, {"diverging", "|b1", "2, 2,"}, {"acceptance_rate", "<f8", "2, 2,"},
		{"step_size", "<f8", "2, 2,"}, {"tree_depth", "<i4", "2, 2,"}, {"n_steps", "<i4", "2, 2,"},
		{"mu", "<f8", "2, 2,"}, {"theta", "<f8", "2, 2, 1, 2,"}, {"site:chain", "<i8", "2, 2,"}, {"u", "<u8", "2, 2,"}, {"s", "<f4", "2, 2,"},
		{"ok", "|b1", "2, 2,"},
	} {
		want += fmt.Sprintf("%s.npy {'descr': '%s', 'fortran_order': False, 'shape': (%s), }\n", a.name, a.descr, a.shape)
	}
	if got := strings.Join(about, "\n") + "\n"; got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
	var theta []float64
	for at := 0; at < len(arrays["theta"]); at += 8 {
		theta = append(theta, math.Float64frombits(binary.LittleEndian.Uint64(arrays["theta"][at:])))
	}
	if got := fmt.Sprint(theta); got != "[1 -2.5 +Inf -Inf 1e+21 1e-07 5e-324 1.7976931348623157e+308]" {
		t.Errorf("theta %s", got)
	}
	if got := fmt.Sprint(arrays["ok"], arrays["diverging"]); got != "[1 0 1 0] [1 0 0 0]" {
		t.Errorf("ok and diverging %s", got)
	}
}
