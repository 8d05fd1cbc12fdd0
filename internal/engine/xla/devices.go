//go:build (linux || (darwin && cgo)) && (amd64 || arm64)

package xla

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/drey-sampler/drey/internal/compiler/lower"
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/engine/xla/internal/pjrt"
)

var (
	_ engine.Accelerator = (*Engine)(nil)
	_ engine.Placer      = (*executable)(nil)
	_ engine.Sized       = (*executable)(nil)
)

// devices places the sessions of a connection on its devices.
type devices struct {
	engine.Devices
	virtual bool // Memory is enforced here, since the plugin knows nothing of it
	grows   bool // the allocator takes its memory region by region: see regionBytes

	mu   sync.Mutex // guards the field below
	used []int64    // planned bytes on each device
}

// useDevices makes a client use all GPUs or TPU cores of the first one's kind: other kinds need other machine code, which
// gives other bits. A CPU is no device, unless VirtualVariable says so.
func useDevices(client *pjrt.Client, platform string, found []pjrt.Device) (*devices, error) {
	d := &devices{virtual: platform == lower.CPU, grows: platform == lower.CUDA}
	var indices []int
	for i, x := range found {
		if x.Kind == found[0].Kind {
			indices = append(indices, i)
		}
	}
	if d.Count = len(indices); d.virtual {
		var err error
		if d.Devices, err = parseVirtual(os.Getenv(VirtualVariable), len(indices)); err != nil {
			return nil, err
		}
	}
	d.used = make([]int64, max(1, d.Count))
	if err := client.Use(indices[:len(d.used)]); err != nil {
		return nil, err
	}
	if !d.virtual {
		d.Memory = client.MemoryLimit()
	}
	return d, nil
}

// parseVirtual parses the value of VirtualVariable, for a plugin with the given number of devices.
func parseVirtual(text string, most int) (d engine.Devices, err error) {
	if text == "" {
		return d, nil
	}
	count, size, limited := strings.Cut(text, "x")
	megabytes, hasUnit := strings.CutSuffix(size, "MB")
	if d.Count, err = strconv.Atoi(count); err == nil && limited {
		d.Memory, err = strconv.ParseInt(megabytes, 10, 32)
		d.Memory *= 1e6
	}
	if err != nil || d.Count < 1 || d.Count > most || limited && (!hasUnit || d.Memory < 1) {
		return d, fmt.Errorf("%s=%s: want 1 to %d devices and optionally the memory of each, such as 2 or 2x500MB", VirtualVariable, text, most)
	}
	return d, nil
}

// take accounts for bytes on a device and returns its index. For engine.AnyDevice it is the emptiest.
func (d *devices) take(device int, bytes int64) (int, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if device == engine.AnyDevice {
		device = slices.Index(d.used, slices.Min(d.used))
	}
	device %= len(d.used)
	if d.virtual && d.Memory > 0 && d.used[device]+bytes > d.Memory {
		return 0, fmt.Errorf("%w: virtual device %d has %d of %d bytes in use, and %d more are needed", engine.ErrOutOfMemory, device, d.used[device], d.Memory, bytes)
	}
	d.used[device] += bytes
	return device, nil
}

// give undoes take.
func (d *devices) give(device int, bytes int64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.used[device] -= bytes
}

// Devices implements engine.Accelerator.
func (e *Engine) Devices() engine.Devices { return e.devices.Devices }

// SessionBytes implements engine.Sized with the compiler's plan for the parameters, stored values, results and temporaries. It is 0 if
// the plugin does not report one. On a GPU the temporaries, which are one allocation, count as the region that they take.
func (x *executable) SessionBytes() int64 {
	if x.devices.grows {
		return x.residentBytes() + regionBytes(x.memory.Temporary)
	}
	return x.memory.Bytes()
}

// residentBytes returns what a session holds between runs. XLA allocates the temporaries for each run.
func (x *executable) residentBytes() int64 { return x.memory.Bytes() - x.memory.Temporary }

// NewSession allocates the parameters on the device that holds the least.
func (x *executable) NewSession() (engine.Session, error) { return x.NewSessionOn(engine.AnyDevice) }

// NewSessionOn implements engine.Placer.
func (x *executable) NewSessionOn(device int) (engine.Session, error) {
	device, err := x.devices.take(device, x.residentBytes())
	if err != nil {
		return nil, fmt.Errorf("%s: session: %w", x.f.Name, err)
	}
	s := &session{f: x.f, x: x, device: device, held: x.residentBytes(), borrowed: map[int]bool{}}
	s.users.Store(1)
	if s.call, err = x.program.NewCallOn(device, x.in, x.out, x.donate, x.meters.of[device].moved); err == nil {
		s.prologue, err = x.prologue.newCall(device)
	}
	if err != nil {
		x.devices.give(device, x.residentBytes())
		return nil, fmt.Errorf("%s: session: %w", x.f.Name, err)
	}
	return s, nil
}

// Run executes the program and waits for it.
func (s *session) Run() error {
	if _, err := s.x.devices.take(s.device, s.x.memory.Temporary); err != nil {
		return s.explain("run", err)
	}
	defer s.x.devices.give(s.device, s.x.memory.Temporary)
	if err := s.zeroLargeParams(); err != nil {
		return s.explain("run", err)
	}
	meter := s.x.meters.of[s.device]
	meter.begin()
	defer meter.end()
	if err := s.prologue.refresh(s.call, len(s.f.In)); err != nil {
		return s.explain("run", err)
	}
	return s.explain("run", s.call.Run())
}

// Close frees the parameters and results on the device, once no borrower is open. A call that the watchdog has abandoned may
// still read them.
func (s *session) Close() error {
	if s.closed {
		return nil
	}
	s.closed = true
	err := s.release()
	for _, lender := range s.lenders {
		err = errors.Join(err, lender.release())
	}
	return err
}

func (s *session) release() error {
	if s.users.Add(-1) > 0 {
		return nil
	}
	s.x.devices.give(s.device, s.held)
	return s.explain("close", errors.Join(s.call.Destroy(), s.prologue.destroy()))
}
