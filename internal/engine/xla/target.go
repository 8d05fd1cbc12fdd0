//go:build (linux || (darwin && cgo)) && (amd64 || arm64)

package xla

import (
	"bytes"
	"fmt"
	"os"
	"regexp"
	"strconv"

	"github.com/drey-sampler/drey/internal/compiler/lower"
	"github.com/drey-sampler/drey/internal/engine/xla/internal/pjrt"
	"github.com/drey-sampler/drey/internal/engine/xla/plugin"
)

// Target compiles for a GPU that need not be present. It shows whether a program compiles and what it would launch, but
// cannot run it.
type Target struct {
	Memory int64 // of the GPU, in bytes

	topology *pjrt.Topology
	path     string
}

// OpenTarget returns the Target for one of the GPUs that the CUDA plugin describes, such as "NVIDIA A100-SXM4-80GB".
// A *plugin.MissingError says that the plugin is not installed.
func OpenTarget(gpu string) (*Target, error) {
	path, err := plugin.Find(lower.CUDA)
	if err != nil {
		return nil, err
	}
	library, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	description, memory, err := describeGPU(library, gpu)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	p, _, err := load(path, lower.CUDA)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	t := &Target{Memory: memory, path: path}
	if t.topology, err = p.NewGPUTopology(description); err != nil {
		return nil, fmt.Errorf("%s: %w", gpu, err)
	}
	return t, nil
}

var memorySize = regexp.MustCompile(`device_memory_size: (\d+)`)

// describeGPU finds a GPU's GpuTargetConfigProto among the C strings of the plugin, which has no call that returns one.
func describeGPU(library []byte, gpu string) (description []byte, memory int64, err error) {
	if at := bytes.Index(library, fmt.Appendf(nil, "device_description_str: %q", gpu)); at >= 0 {
		from := bytes.LastIndex(library[:at], []byte("gpu_device_info {"))
		description, _, _ = bytes.Cut(library[max(from, 0):], []byte{0})
	}
	size := memorySize.FindSubmatch(description)
	if size == nil {
		return nil, 0, fmt.Errorf("the plugin does not describe the GPU %q", gpu)
	}
	memory, err = strconv.ParseInt(string(size[1]), 10, 64)
	return bytes.Clone(description), memory, err
}

// Compile compiles a StableHLO module, such as one from Modules, and returns the bytes of device memory that a call
// needs. XLA writes its dump to the directory dump. The options are the engine's, or XLA's defaults if plain is true,
// except that matrix products are not autotuned, which needs a device.
func (t *Target) Compile(module, dump string, plain bool) (int64, error) {
	options := append(compilerOptions(lower.CUDA, t.path), deviceLoops)
	if plain {
		options = toolkitOptions(t.path)
	}
	options = append(options,
		pjrt.Option{Name: "xla_gpu_enable_triton_gemm", Value: false}, pjrt.Option{Name: "xla_gpu_autotune_level", Value: 0},
		pjrt.Option{Name: "xla_dump_to", Value: dump})
	m, err := t.topology.Compile([]byte(module), pjrt.CompileOptions(options...))
	if err != nil {
		return 0, locate(err, module)
	}
	return m.Bytes(), nil
}
