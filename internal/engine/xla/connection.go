//go:build (linux || (darwin && cgo)) && (amd64 || arm64)

package xla

// This file loads a plugin, and connects to its devices.

import (
	"cmp"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"sync"

	"github.com/drey-sampler/drey/internal/compiler/lower"
	"github.com/drey-sampler/drey/internal/engine/xla/internal/pjrt"
	"github.com/drey-sampler/drey/internal/engine/xla/plugin"
)

// connection is a client of a plugin: one a plugin and process.
type connection struct {
	client   *pjrt.Client
	devices  *devices
	platform string
	info     Info
	kind     string // of the device
	flags    string // of XLA's compiler
	graphs   graphProbe
}

var (
	connecting  sync.Mutex
	connections = map[string]*connection{}
)

func connect(platform string, cfg Config) (*connection, error) {
	expected, path, err := platform, cfg.Plugin, error(nil)
	switch {
	case path != "":
	case platform == "":
		expected, path, err = plugin.Best()
	default:
		path, err = plugin.Find(platform)
	}
	if err != nil {
		return nil, err
	}
	connecting.Lock()
	defer connecting.Unlock()
	key := path + "\x00" + os.Getenv(VirtualVariable)
	c := connections[key]
	if c == nil {
		if c, err = dial(path, expected, cfg.GPUMemory); err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
		connections[key] = c
	}
	if platform != "" && platform != c.platform {
		return nil, fmt.Errorf("%s is a plugin for %s, not for %s", path, c.platform, platform)
	}
	return c, nil
}

// logVariable is how XLA's C++ code is told which of its log lines to print: 2 and up are errors.
const logVariable = "TF_CPP_MIN_LOG_LEVEL"

// load loads a plugin with the compiler flags for a platform, and returns those flags.
func load(path, platform string) (p pjrt.Plugin, flags string, err error) {
	if os.Getenv(logVariable) == "" {
		if err := os.Setenv(logVariable, "2"); err != nil {
			return p, "", err
		}
	}
	flags = compilerFlags(platform, userFlags())
	if err := os.Setenv(flagsVariable, flags); err != nil {
		return p, "", err
	}
	p, err = pjrt.Load(path)
	return p, flags, err
}

// dial loads a plugin, which is expected to be for a platform, "" where that is not known.
func dial(path, platform string, gpuMemory float64) (*connection, error) {
	p, flags, err := load(path, platform)
	if err != nil {
		return nil, err
	}
	if platform != lower.CUDA {
		gpuMemory = 0
	} else if gpuMemory, err = freeFraction(cmp.Or(gpuMemory, DefaultGPUMemory), visibleMemory()); err != nil {
		return nil, err
	}
	client, err := p.NewClient(gpuMemory)
	if err != nil {
		return nil, err
	}
	platform, version, devices, err := client.Describe()
	if err != nil {
		return nil, err
	}
	attributes, err := p.Attributes()
	if err != nil {
		return nil, err
	}
	major, minor := p.Version()
	c := &connection{client: client, platform: platform, kind: devices[0].Kind, flags: flags}
	if c.devices, err = useDevices(client, platform, devices); err != nil {
		return nil, err
	}
	build, err := identify(path)
	if err != nil {
		return nil, err
	}
	c.info = Info{
		Name:       Prefix + platform,
		Plugin:     path,
		Wheel:      plugin.WheelOf(path),
		API:        fmt.Sprintf("%d.%d", major, minor),
		Version:    version,
		Build:      build,
		Attributes: attributes,
	}
	for _, d := range devices {
		c.info.Devices = append(c.info.Devices, d.Kind)
	}
	return c, nil
}

// identify tells the builds of a plugin apart, whose API and platform do not say which one they are: by the file's size and
// a sum of its ends, which hold the places of everything between them.
func identify(path string) (string, error) {
	f, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return "", err
	}
	const end = 1 << 16
	h := crc32.NewIEEE()
	for _, at := range []int64{0, max(0, info.Size()-end)} {
		if _, err := io.Copy(h, io.NewSectionReader(f, at, end)); err != nil {
			return "", err
		}
	}
	return fmt.Sprintf("%x-%08x", info.Size(), h.Sum32()), nil
}

// toolkitOptions tell XLA where ptxas and libdevice are: in NVIDIA's wheels beside the CUDA plugin, or else in the toolkit
// that is on PATH. XLA's own search follows, which has CUDA_HOME and /usr/local/cuda but finds no libdevice by PATH.
func toolkitOptions(path string) []pjrt.Option {
	wheel := "cu13"
	if filepath.Base(filepath.Dir(path)) == "xla_cuda12" {
		wheel = "cuda_nvcc"
	}
	toolkits := []string{filepath.Join(filepath.Dir(path), "..", "..", "nvidia", wheel)}
	if ptxas, err := exec.LookPath("ptxas"); err == nil {
		if ptxas, err = filepath.EvalSymlinks(ptxas); err == nil {
			toolkits = append(toolkits, filepath.Dir(filepath.Dir(ptxas)))
		}
	}
	for _, toolkit := range toolkits { // the wheels of the libraries make the same directory without these
		if _, err := os.Stat(filepath.Join(toolkit, "nvvm", "libdevice", "libdevice.10.bc")); err == nil {
			return []pjrt.Option{{Name: "xla_gpu_cuda_data_dir", Value: toolkit}}
		}
	}
	return nil
}
