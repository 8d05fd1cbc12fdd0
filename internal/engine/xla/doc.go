// Package xla is the engine for GPUs, TPUs and large dense models: it prints a program as StableHLO, which a PJRT plugin
// compiles and runs (package plugin finds it). Results agree with tensor/eval within rounding, not bit for bit: XLA
// reorders sums and has its own transcendental functions.
//
// This package is part of drey's implementation, and not meant for users.
//
// It is there on Linux with glibc, and in builds with cgo for macOS; others say so when XLA is asked for. Arrays stay on the device
// between runs, donated ones in place. Compiled programs are kept on disk. Nothing is freed by finalisers: Session.Close frees the
// device's memory, Executable.Close the program; clients last as long as the process.
package xla

// Config says where an engine finds what it needs.
type Config struct {
	Plugin string // path of the plugin; "" is the one that plugin.Find returns
	// Programs is the directory of compiled programs; "" is drey/xla/programs in the user's cache directory.
	Programs string
	// GPUMemory is the part of each GPU's memory that may be taken, as it is needed: 0 to 1; 0: DefaultGPUMemory. The first engine of a plugin
	// that a process opens has its say. It is lowered to what is free at that time.
	GPUMemory float64
}

// DefaultGPUMemory leaves others some of a GPU's memory. It is XLA's own bound, which by itself would take it all at once, of every GPU.
const DefaultGPUMemory = 0.75

// VirtualVariable names the environment variable that makes the CPU plugin's virtual devices stand in for GPUs, to try out
// several devices without any: "2" for two, "2x500MB" for two with that much memory each.
const VirtualVariable = "DREY_XLA_VIRTUAL_DEVICES"

// Info describes an engine and what it runs on.
type Info struct {
	Name       string            // of the engine: xla:cpu, xla:cuda or xla:tpu
	Plugin     string            // its path
	Wheel      string            // that it comes from, such as "jax-cuda13-pjrt 0.11.2"; "" if that is not known
	API        string            // version of the PJRT API
	Version    string            // of the platform's runtime, as the plugin names it
	Build      string            // of the plugin
	Devices    []string          // their kinds
	Attributes map[string]string // what else the plugin says of itself
}

// Prefix begins the names of XLA's engines; what follows is the platform.
const Prefix = "xla:"

// Peaks are the highest rates of a device, for each second.
type Peaks struct {
	F32, F64 float64 // fused multiplications and additions
	Bytes    float64 // read from or written to its memory
}
