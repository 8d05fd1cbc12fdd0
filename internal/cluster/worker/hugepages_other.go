//go:build !linux

package worker

// adviseHugePages does nothing on systems where drey cannot request huge pages.
func adviseHugePages([]byte) {}
