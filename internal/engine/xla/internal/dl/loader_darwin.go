//go:build cgo && (amd64 || arm64)

package dl

//go:cgo_import_dynamic drey_dlopen dlopen "/usr/lib/libSystem.B.dylib"
//go:cgo_import_dynamic drey_dlsym dlsym "/usr/lib/libSystem.B.dylib"
//go:cgo_import_dynamic drey_dlerror dlerror "/usr/lib/libSystem.B.dylib"

// Addresses of C functions, from assembly.
var dlopenAt, dlsymAt, dlerrorAt uintptr

// findLoader returns the functions that open shared libraries.
func findLoader() (loader, error) { return loader{dlopenAt, dlsymAt, dlerrorAt}, nil }
