//go:build linux && !cgo

package dl

import "debug/elf"

// loaderPath is where every system with glibc has its dynamic loader.
const loaderPath = "/lib64/ld-linux-x86-64.so.2"

// addressRelocation asks the loader for the address of a symbol.
const addressRelocation = uint32(elf.R_X86_64_GLOB_DAT)

// registerWritable says that programs may write the register FS, which leads to a thread's memory; otherwise the kernel does it for them. Linux tells of
// it from version 5.9 on (HWCAP2_FSGSBASE).
var registerWritable bool

func readFeatures(about [][2]uintptr) {
	const features, writable = 26, 1 << 1 // AT_HWCAP2
	for _, pair := range about {
		if pair[0] == features {
			registerWritable = pair[1]&writable != 0
		}
	}
}
