package nats

import (
	"errors"
	"os"
	"runtime"
	"syscall"
	"time"

	"github.com/drey-sampler/drey/pkg/transport"
)

// fullDisk lists the errors for a full disk and an exceeded quota.
var fullDisk = func() []syscall.Errno {
	if runtime.GOOS == "windows" {
		return []syscall.Errno{39, 112} // ERROR_HANDLE_DISK_FULL, ERROR_DISK_FULL
	}
	return []syscall.Errno{syscall.ENOSPC, syscall.EDQUOT}
}()

// After hitting a full disk, a NATS server stores nothing until it is restarted, even if space is freed: it latches the
// error per stream, or shuts JetStream down.
const (
	lookEvery  = time.Second
	roomWanted = 4 << 20 // free bytes required for a restart: a few messages per stream
)

// Full returns an error while the server cannot store messages because its disk is or recently was full.
func (s *Server) Full() error {
	if s.full.Load() || !s.current().JetStreamEnabled() {
		return transport.Errorf(transport.Unavailable, "server", "no space is left under %s: messages are not stored until space is freed", s.cfg.StoreDir)
	}
	return nil
}

// watchDisk restarts the server when a full disk has space again. It runs until Close.
func (s *Server) watchDisk() {
	defer close(s.done)
	tick := time.NewTicker(lookEvery)
	defer tick.Stop()
	said := false
	for {
		select {
		case <-s.stop:
			return
		case <-tick.C:
		}
		err := s.Full()
		if err == nil {
			continue
		}
		if !said {
			s.cfg.Log.Warn("the message store's disk is full: free some space to resume storing messages", "dir", s.cfg.StoreDir)
			said = true
		}
		if !s.hasRoom() {
			continue
		}
		s.current().Shutdown()
		s.current().WaitForShutdown()
		if err := s.launch(); err != nil {
			s.cfg.Log.Warn("the message server failed to restart: retrying every second", "reason", err)
			continue
		}
		s.cfg.Log.Info("the message store's disk has space again: the server has resumed", "dir", s.cfg.StoreDir)
		said = false
	}
}

// hasRoom reports whether roomWanted bytes can be written to the store directory.
func (s *Server) hasRoom() bool {
	f, err := os.CreateTemp(s.cfg.StoreDir, "room-*")
	if err != nil {
		return false
	}
	_, err = f.Write(make([]byte, roomWanted))
	return errors.Join(err, f.Sync(), f.Close(), os.Remove(f.Name())) == nil
}
