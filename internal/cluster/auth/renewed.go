package auth

import (
	"crypto/tls"
	"os"
	"path/filepath"
	"sync"
	"time"
)

// renewed is a certificate that is read again once its files have changed: processes go on for longer than certificates hold that somebody renews.
type renewed struct {
	dir string

	mu   sync.Mutex // guards what follows
	cert *tls.Certificate
	of   time.Time // when the certificate's file was last written
}

func newRenewed(dir string) (*renewed, error) {
	r := &renewed{dir: dir}
	return r, r.read()
}

// read reads the certificate if it is another one than before.
func (r *renewed) read() error {
	info, err := os.Stat(filepath.Join(r.dir, CertFile))
	if err != nil {
		return err
	}
	if r.cert != nil && info.ModTime().Equal(r.of) {
		return nil
	}
	cert, err := tls.LoadX509KeyPair(filepath.Join(r.dir, CertFile), filepath.Join(r.dir, KeyFile))
	if err == nil {
		r.cert, r.of = &cert, info.ModTime()
	}
	return err
}

// latest returns the certificate as the files have it, or as they had it: they may be gone, or half written.
func (r *renewed) latest() *tls.Certificate {
	r.mu.Lock()
	defer r.mu.Unlock()
	_ = r.read()
	return r.cert
}
