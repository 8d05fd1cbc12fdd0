//go:build (linux || (darwin && cgo)) && (amd64 || arm64)

package xla

import (
	"testing"
)

// FuzzVirtualDevices checks that no more devices are accepted than the plugin has.
func FuzzVirtualDevices(f *testing.F) {
	f.Add("2x500MB")
	f.Fuzz(func(t *testing.T, text string) {
		const most = 4
		devices, err := parseVirtual(text, most)
		if err == nil && (devices.Count < 0 || devices.Count > most || devices.Memory < 0) {
			t.Errorf("accepted %+v", devices)
		}
	})
}
