package image

import (
	"debug/elf"
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestReadProgram: only a static Linux executable may go into an image.
func TestReadProgram(t *testing.T) {
	for _, c := range []struct {
		abi     elf.OSABI
		machine elf.Machine
		segment elf.ProgType
		want    string
	}{
		{elf.ELFOSABI_NONE, elf.EM_X86_64, elf.PT_LOAD, "amd64 <nil>"},
		{elf.ELFOSABI_NONE, elf.EM_AARCH64, elf.PT_LOAD, "arm64 <nil>"},
		{elf.ELFOSABI_NONE, elf.EM_X86_64, elf.PT_INTERP, "is dynamically linked"},
		{elf.ELFOSABI_FREEBSD, elf.EM_X86_64, elf.PT_LOAD, "is not a Linux executable"},
	} {
		header := elf.Header64{Type: uint16(elf.ET_EXEC), Machine: uint16(c.machine), Version: 1, Phoff: 64, Phentsize: 56, Phnum: 1}
		copy(header.Ident[:], append([]byte(elf.ELFMAG), byte(elf.ELFCLASS64), byte(elf.ELFDATA2LSB), 1, byte(c.abi)))
		data, err := binary.Append(nil, binary.LittleEndian, struct {
			Header  elf.Header64
			Segment elf.Prog64
		}{header, elf.Prog64{Type: uint32(c.segment)}})
		path := filepath.Join(t.TempDir(), "drey")
		if err == nil {
			err = os.WriteFile(path, data, 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
		if p, err := ReadProgram(path); !strings.Contains(fmt.Sprint(p.Architecture, " ", err), c.want) {
			t.Errorf("%+v: %s, %v", c, p.Architecture, err)
		}
	}
}
