// Package probe finds out which engines work on this machine, for drey doctor.
package probe

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/internal/engine/xla"
	"github.com/drey-sampler/drey/internal/engine/xla/plugin"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/system/pythonenv"
)

// All returns a report for each engine.
func All(ctx context.Context) []Report {
	cores := fmt.Sprintf("%d cores, %s/%s", runtime.GOMAXPROCS(0), runtime.GOOS, runtime.GOARCH)
	reports := []Report{
		{Name: engines.Wasm, Works: true, Version: wasm.Generator, Devices: []string{cores}, Advice: engines.Slow(engines.Wasm)},
		{Name: engines.Reference, Works: true, Advice: "slow by design: the other engines are tested against it"},
	}
	for _, platform := range slices.Backward(plugin.Platforms) {
		r := inSubprocess(ctx, platform)
		if platform == "cuda" && !r.isCUDA12() { // which compiles for older GPUs too
			r.checkGPUs(listGPUs(ctx))
		}
		reports = append(reports, r)
	}
	return reports
}

// Report says whether an engine works, and if not what it needs.
type Report struct {
	Name    string   `json:"name"`
	Works   bool     `json:"works"`
	Version string   `json:"version,omitempty"`
	Devices []string `json:"devices,omitempty"`
	Plugin  string   `json:"plugin,omitempty"`
	Wheel   string   `json:"wheel,omitempty"` // that the plugin comes from, with its version
	Problem string   `json:"problem,omitempty"`
	Advice  string   `json:"advice,omitempty"`
}

// timeout is enough to load a plugin and find its devices. A search for absent hardware can take much longer.
const timeout = time.Minute

// inSubprocess calls Platform through drey doctor --platform, because a plugin may crash its process.
func inSubprocess(ctx context.Context, platform string) Report {
	r := Report{Name: xla.Prefix + platform}
	if err := xla.Built(); err != nil {
		r.Problem = err.Error()
		return r
	}
	path, err := plugin.Find(platform)
	if err != nil {
		return r.unavailable(platform, err)
	}
	r.Plugin, r.Wheel = path, plugin.WheelOf(path)
	self, err := os.Executable()
	if err != nil {
		r.Problem = err.Error()
		return r
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, self, "doctor", "--platform", platform)
	var problems bytes.Buffer
	cmd.Stderr = &problems
	out, err := cmd.Output()
	if err == nil {
		err = json.Unmarshal(out, &r)
	}
	if ctx.Err() == context.DeadlineExceeded {
		r.Problem, r.Advice = fmt.Sprintf("its plugin has found no device within %s", timeout), r.needs(platform)
	} else if err != nil {
		stderr := strings.TrimSpace(problems.String())
		r.Problem = fmt.Sprintf("its plugin fails: %v: %s", err, stderr[strings.LastIndexByte(stderr, '\n')+1:])
		r.Advice = r.needs(platform)
	}
	return r
}

// Platform loads the plugin of a platform and lists its devices.
func Platform(platform string) Report {
	info, err := xla.Describe(platform, xla.Config{})
	if err != nil {
		path, _ := plugin.Find(platform) // err says so if there is none
		return Report{Name: xla.Prefix + platform, Plugin: path, Wheel: plugin.WheelOf(path)}.unavailable(platform, err)
	}
	return Report{
		Name: info.Name, Works: true, Version: fmt.Sprintf("PJRT %s, %s, build %s", info.API, info.Version, info.Build),
		Devices: info.Devices, Plugin: info.Plugin, Wheel: info.Wheel, Advice: outdated(info.Wheel),
	}
}

// soundScatters is the first version of the CUDA plugin that does not read beyond the indices of a small scatter (openxla/xla
// 6997c1a7).
const soundScatters = "0.12.2"

// outdated advises to replace an older CUDA plugin, given its wheel as plugin.WheelOf names it. It is "" for any other.
func outdated(wheel string) string {
	project, version, _ := strings.Cut(wheel, " ")
	if !strings.HasPrefix(project, "jax-cuda") || !pythonenv.IsOlder(version, soundScatters) {
		return ""
	}
	return "before " + soundScatters + " the plugin can read beyond an array: drey xla install cuda fetches a newer one"
}

// unavailable returns the report with the error for which its engine does not work.
func (r Report) unavailable(platform string, err error) Report {
	r.Problem = err.Error()
	var missing *plugin.MissingError
	if errors.As(err, &missing) {
		r.Problem = "no plugin is installed" + strings.TrimPrefix(r.Problem, missing.Error()) // and why one was passed over
		r.Advice = fmt.Sprintf("drey xla install %s fetches it", platform)
		if platform == "cuda" {
			r.Advice += ", or activate a Python environment that has jax[cuda]"
		}
	}
	if needs := r.needs(platform); needs != "" {
		r.Advice = strings.TrimPrefix(r.Advice+"; "+needs, "; ")
	}
	return r
}

func (r Report) isCUDA12() bool { return strings.HasPrefix(r.Wheel, "jax-cuda12-") }

// needs says what a platform needs besides its plugin.
func (r Report) needs(platform string) string {
	switch {
	case r.isCUDA12():
		return "it needs an NVIDIA GPU and a driver for CUDA 12 (525 or later)"
	case platform == "cuda":
		return "it needs an NVIDIA GPU and a driver for CUDA 13 (580 or later)"
	case platform == "tpu":
		return "it needs a TPU VM of Google Cloud"
	}
	return ""
}
