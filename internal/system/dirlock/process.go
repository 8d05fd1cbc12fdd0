package dirlock

import (
	"bytes"
	"errors"
	"fmt"
	"net/url"
	"os"
	"strconv"
	"strings"
	"sync"
	"syscall"
)

// process identifies the holder of a lease.
type process struct {
	id        int
	boot      string // the start of Linux's boot ID, which containers share; "" elsewhere
	namespace string // Linux's PID namespace; "" elsewhere
	host      string
}

var self = sync.OnceValue(func() process {
	boot, _ := os.ReadFile("/proc/sys/kernel/random/boot_id")
	namespace, _ := os.Readlink("/proc/self/ns/pid")
	host, _ := os.Hostname()
	return process{
		id:        os.Getpid(),
		boot:      fmt.Sprintf("%.8s", boot),
		namespace: strings.Trim(namespace, "pid:[]"),
		host:      fmt.Sprintf("%.64s", url.QueryEscape(host)),
	}
})

func (p process) String() string { return fmt.Sprintf("process %d on %s", p.id, p.host) }

// encode returns a text for a file name.
func (p process) encode() string {
	return fmt.Sprintf("%d_%s_%s_%s", p.id, p.boot, p.namespace, p.host)
}

func decodeProcess(text string) process {
	fields := strings.SplitN(text, "_", 4)
	if len(fields) < 4 {
		return process{host: "an unknown host"}
	}
	id, _ := strconv.Atoi(fields[0])
	return process{id: id, boot: fields[1], namespace: fields[2], host: fields[3]}
}

func (p process) isOnThisMachine() bool {
	return p.host == self().host || (p.boot != "" && p.boot == self().boot)
}

// hasEnded reports whether the process is known to have ended.
func (p process) hasEnded() bool {
	if !p.isOnThisMachine() || p.boot != self().boot || p.namespace != self().namespace || p.id == self().id {
		return false
	}
	handle, err := os.FindProcess(p.id)
	if err != nil { // on Windows, where the file lock decides
		return false
	}
	defer handle.Release()
	if errors.Is(handle.Signal(syscall.Signal(0)), os.ErrProcessDone) {
		return true
	}
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", p.id))
	return bytes.Contains(status, []byte("\nState:\tZ")) // its parent has not waited for it yet
}
