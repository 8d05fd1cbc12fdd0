//go:build linux && !cgo

package dl

import "debug/elf"

// loaderPath is where all systems with glibc have its dynamic loader.
const loaderPath = "/lib/ld-linux-aarch64.so.1"

// addressRelocation is filled in with the address of a symbol.
const addressRelocation = uint32(elf.R_AARCH64_GLOB_DAT)

// readFeatures has nothing to read: programs may always write the register.
func readFeatures([][2]uintptr) {}
