//go:build linux && !cgo && (amd64 || arm64)

package dl

import (
	"debug/elf"
	"unsafe"
)

// functions are those of libc that this package calls, in the order of names.
type functions struct {
	loader
	createThread, setenv uintptr
}

var names = [...]string{"dlopen", "dlsym", "dlerror", "pthread_create", "setenv"}

// libraries have them: the second and the third before version 2.34 of glibc. Later ones come with them too, empty.
var libraries = [...]string{"libc.so.6", "libdl.so.2", "libpthread.so.0"}

// program is what the dynamic loader takes for the program that it was started for: one that needs libraries, and addresses of their functions.
type program struct {
	headers     [5]elf.Prog64
	dynamic     [len(libraries) + 9]elf.Dyn64
	symbols     [len(names) + 1]elf.Sym64 // the first one is none
	relocations [len(names)]elf.Rela64
	functions   functions // which the loader fills in
	text        [256]byte // names, each with a zero after it
}

func addressOf[T any](p *T) uint64 { return uint64(uintptr(unsafe.Pointer(p))) }

// put writes a name into the program's text and returns its place there.
func (p *program) put(used *int, name string) uint64 {
	at := *used
	*used += copy(p.text[at:], name) + 1
	return uint64(at)
}

func (p *program) fill() {
	used := 1 // the first name is none
	size := uint64(unsafe.Sizeof(*p))
	p.headers = [...]elf.Prog64{
		{Type: uint32(elf.PT_PHDR), Flags: uint32(elf.PF_R), Vaddr: addressOf(&p.headers), Memsz: uint64(unsafe.Sizeof(p.headers))},
		{Type: uint32(elf.PT_INTERP), Flags: uint32(elf.PF_R), Vaddr: addressOf(&p.text) + p.put(&used, loaderPath), Memsz: uint64(len(loaderPath) + 1)},
		{Type: uint32(elf.PT_LOAD), Flags: uint32(elf.PF_R | elf.PF_W), Vaddr: addressOf(p), Filesz: size, Memsz: size},
		{Type: uint32(elf.PT_DYNAMIC), Flags: uint32(elf.PF_R | elf.PF_W), Vaddr: addressOf(&p.dynamic), Memsz: uint64(unsafe.Sizeof(p.dynamic))},
		{Type: uint32(elf.PT_GNU_STACK), Flags: uint32(elf.PF_R | elf.PF_W)}, // no code on stacks
	}
	for i, name := range names {
		p.symbols[i+1] = elf.Sym64{Name: uint32(p.put(&used, name)), Info: elf.ST_INFO(elf.STB_GLOBAL, elf.STT_FUNC)}
		p.relocations[i] = elf.Rela64{Off: addressOf(&p.functions) + uint64(i)*8, Info: elf.R_INFO(uint32(i+1), addressRelocation)}
	}
	dynamic := p.dynamic[:0]
	for _, name := range libraries {
		dynamic = append(dynamic, elf.Dyn64{Tag: int64(elf.DT_NEEDED), Val: p.put(&used, name)})
	}
	for tag, value := range map[elf.DynTag]uint64{
		elf.DT_STRTAB: addressOf(&p.text), elf.DT_STRSZ: uint64(len(p.text)),
		elf.DT_SYMTAB: addressOf(&p.symbols), elf.DT_SYMENT: uint64(unsafe.Sizeof(p.symbols[0])),
		elf.DT_RELA: addressOf(&p.relocations), elf.DT_RELASZ: uint64(unsafe.Sizeof(p.relocations)), elf.DT_RELAENT: uint64(unsafe.Sizeof(p.relocations[0])),
		elf.DT_FLAGS: uint64(elf.DF_BIND_NOW), // addresses are there before anything is called
	} {
		dynamic = append(dynamic, elf.Dyn64{Tag: int64(tag), Val: value})
	}
}
