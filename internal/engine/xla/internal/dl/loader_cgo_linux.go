//go:build cgo && (amd64 || arm64)

package dl

import (
	"debug/elf"
	"errors"
	"os"
	"strconv"
	"strings"
)

// Before version 2.34 of glibc the functions are in a library of their own, which has to be loaded with the program. Later ones have it
// too, empty, and musl takes its name for its own.
//
//go:cgo_import_dynamic _ _ "libdl.so.2"

// findLoader looks for the functions that open shared libraries in those that the process has: Go's linker can't refer to them in a program that
// a C compiler links, and that is every program with C code of its own.
func findLoader() (loader, error) {
	maps, err := os.ReadFile("/proc/self/maps")
	if err != nil {
		return loader{}, err
	}
	for line := range strings.Lines(string(maps)) {
		f := strings.Fields(line) // from-to, rights, offset, device, inode, path
		if len(f) != 6 || strings.Trim(f[2], "0") != "" || !strings.Contains(f[5], ".so") {
			continue
		}
		from, _, _ := strings.Cut(f[0], "-")
		base, err := strconv.ParseUint(from, 16, 64)
		if err != nil {
			continue
		}
		if l, ok := loaderIn(f[5], uintptr(base)); ok {
			return l, nil
		}
	}
	return loader{}, errors.New("the program has no dlopen: link it dynamically, with CGO_LDFLAGS=-ldl where it has C code of its own")
}

// loaderIn returns the functions of a library that is loaded at an address, if it has them.
func loaderIn(path string, base uintptr) (l loader, ok bool) {
	f, err := elf.Open(path)
	if err != nil {
		return l, false
	}
	defer func() { _ = f.Close() }()
	symbols, err := f.DynamicSymbols()
	if err != nil {
		return l, false
	}
	for _, s := range symbols {
		if s.Section == elf.SHN_UNDEF {
			continue
		}
		switch s.Name {
		case "dlopen":
			l.open = base + uintptr(s.Value)
		case "dlsym":
			l.symbol = base + uintptr(s.Value)
		case "dlerror":
			l.problem = base + uintptr(s.Value)
		}
	}
	return l, l.open != 0 && l.symbol != 0 && l.problem != 0
}
