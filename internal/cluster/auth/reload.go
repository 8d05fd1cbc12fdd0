package auth

import (
	"crypto/tls"
	"os"
	"path/filepath"
	"sync"
	"time"
)

// certReloader rereads a certificate when its files change, because a process can outlive a certificate that is being
// rotated.
type certReloader struct {
	dir string

	mu      sync.Mutex // guards the fields below
	cert    *tls.Certificate
	modTime time.Time // of the certificate file
}

func newCertReloader(dir string) (*certReloader, error) {
	r := &certReloader{dir: dir}
	return r, r.read()
}

// read loads the certificate if it has changed.
func (r *certReloader) read() error {
	info, err := os.Stat(filepath.Join(r.dir, CertFile))
	if err != nil {
		return err
	}
	if r.cert != nil && info.ModTime().Equal(r.modTime) {
		return nil
	}
	cert, err := tls.LoadX509KeyPair(filepath.Join(r.dir, CertFile), filepath.Join(r.dir, KeyFile))
	if err == nil {
		r.cert, r.modTime = &cert, info.ModTime()
	}
	return err
}

// latest returns the certificate on disk, or the previous one if the files are missing or half written.
func (r *certReloader) latest() *tls.Certificate {
	r.mu.Lock()
	defer r.mu.Unlock()
	_ = r.read()
	return r.cert
}
