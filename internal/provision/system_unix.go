//go:build unix

package provision

import (
	"errors"
	"io"
	"os"
	"os/exec"
	"strconv"
	"syscall"
)

// detached returns attributes that detach a process from its parent's terminal and session.
func detached() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setsid: true} }

// lock takes an exclusive lock on a file until it is closed, if the file system has locks. It fails only if another
// process holds the lock.
func lock(f *os.File) error {
	err := syscall.FcntlFlock(f.Fd(), syscall.F_SETLK, &syscall.Flock_t{Type: syscall.F_WRLCK})
	if errors.Is(err, syscall.EAGAIN) || errors.Is(err, syscall.EACCES) {
		return err
	}
	return nil
}

// tether kills a detached process and its children when this process ends, however it ends. A shell waits for the end
// of a pipe that only this process holds. Linux's parent-death signal would be neither portable nor inherited.
type tether struct {
	watchdog *exec.Cmd
	pipe     io.WriteCloser
}

func newTether(p *os.Process) (t *tether, err error) {
	t = &tether{watchdog: exec.Command("/bin/sh", "-c", `read -r line || kill -s KILL -- "-$0"`, strconv.Itoa(p.Pid))}
	t.watchdog.SysProcAttr = detached()
	if t.pipe, err = t.watchdog.StdinPipe(); err != nil {
		return nil, err
	}
	return t, t.watchdog.Start()
}

// kill kills the processes now.
func (t *tether) kill() { _ = t.pipe.Close() }

// release frees the tether after the process has exited. Children that remain, such as a browser, keep running.
func (t *tether) release() {
	_, _ = io.WriteString(t.pipe, "\n") // fails after kill
	_ = t.watchdog.Wait()
}
