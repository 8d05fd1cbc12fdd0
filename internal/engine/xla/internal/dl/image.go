//go:build linux && !cgo && (amd64 || arm64)

package dl

import (
	"debug/elf"
	"errors"
	"fmt"
	"os"
	"unsafe"

	"golang.org/x/sys/unix"
)

// mapLoader maps the dynamic loader, and returns where it is and where it begins.
func mapLoader() (at, entry uintptr, err error) {
	file, err := os.Open(loaderPath)
	if err != nil {
		return 0, 0, fmt.Errorf("this machine has no glibc: %w", err)
	}
	defer file.Close()
	f, err := elf.NewFile(file)
	if err != nil {
		return 0, 0, fmt.Errorf("%s: %w", loaderPath, err)
	}
	// What stands there for glibc's on machines with another libc starts the program anew.
	if symbols, err := f.DynamicSymbols(); err != nil || !hasSymbol(symbols, "_rtld_global") {
		return 0, 0, errors.New("this machine has no glibc: " + loaderPath + " is not its loader")
	}
	end := uint64(0)
	for _, p := range f.Progs {
		if p.Type == elf.PT_LOAD {
			end = max(end, p.Vaddr+p.Memsz)
		}
	}
	page := uint64(os.Getpagesize())
	space, err := unix.Mmap(-1, 0, int(up(end, page)), unix.PROT_NONE, unix.MAP_PRIVATE|unix.MAP_ANONYMOUS)
	if err != nil {
		return 0, 0, err
	}
	at = uintptr(unsafe.Pointer(unsafe.SliceData(space)))
	for _, p := range f.Progs {
		if p.Type == elf.PT_LOAD {
			if err := mapSegment(int(file.Fd()), space, p.ProgHeader, page); err != nil {
				return 0, 0, fmt.Errorf("%s: %w", loaderPath, err)
			}
		}
	}
	return at, at + uintptr(f.Entry), nil
}

func hasSymbol(symbols []elf.Symbol, name string) bool {
	for _, s := range symbols {
		if s.Name == name {
			return true
		}
	}
	return false
}

func up(n, page uint64) uint64 { return (n + page - 1) &^ (page - 1) }

// mapSegment maps a part of a file into the space for all of them, with zeros after it.
func mapSegment(fd int, space []byte, p elf.ProgHeader, page uint64) error {
	protection := 0
	for flag, is := range map[elf.ProgFlag]int{elf.PF_R: unix.PROT_READ, elf.PF_W: unix.PROT_WRITE, elf.PF_X: unix.PROT_EXEC} {
		if p.Flags&flag != 0 {
			protection |= is
		}
	}
	from, filled, end := p.Vaddr&^(page-1), up(p.Vaddr+p.Filesz, page), up(p.Vaddr+p.Memsz, page)
	place := unsafe.Pointer(&space[from])
	if _, err := unix.MmapPtr(fd, int64(p.Off&^(page-1)), place, uintptr(filled-from), protection, unix.MAP_PRIVATE|unix.MAP_FIXED); err != nil {
		return err
	}
	if p.Memsz > p.Filesz {
		clear(space[p.Vaddr+p.Filesz : filled])
	}
	if end > filled {
		_, err := unix.MmapPtr(-1, 0, unsafe.Pointer(&space[filled]), uintptr(end-filled), protection, unix.MAP_PRIVATE|unix.MAP_FIXED|unix.MAP_ANONYMOUS)
		return err
	}
	return nil
}
