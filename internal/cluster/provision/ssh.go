package provision

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/auth"
)

// sshOptions have the user's ssh ask nothing, for a cluster starts again by itself, and give up a machine that is away.
var sshOptions = []string{"-T", "-o", "BatchMode=yes", "-o", "ConnectTimeout=10"}

// sshCommand returns the user's own ssh, which has a script run on a machine. It must not contain a single quote: the user's shell there may be any.
func sshCommand(ctx context.Context, host, script string, options ...string) *exec.Cmd {
	return exec.CommandContext(ctx, "ssh", append(append(options, sshOptions...), host, "sh -c '"+script+"'")...)
}

// begins is a line before what a script prints: a shell may greet whoever comes.
const begins = "drey begins"

// ssh runs a script on a machine, and returns what it prints.
func ssh(ctx context.Context, host string, input io.Reader, script string) (string, error) {
	cmd := sshCommand(ctx, host, "echo "+begins+"; "+script)
	cmd.SysProcAttr = apart() // an interrupt at the terminal is for this process, which ends what it has begun
	var said bytes.Buffer
	cmd.Stdin, cmd.Stderr = input, &said
	out, err := cmd.Output()
	if err == nil {
		_, answer, _ := strings.Cut(string(out), begins+"\n")
		return strings.TrimSpace(answer), nil
	}
	if ctx.Err() != nil {
		return "", context.Cause(ctx)
	}
	if errors.Is(err, exec.ErrNotFound) {
		return "", errors.New("there is no ssh on this computer")
	}
	return "", fmt.Errorf("%s: %w", host, sshError(host, said.String(), err))
}

// sshError says what went wrong, and what helps where ssh would have asked.
func sshError(host, said string, err error) error {
	text, advice := strings.Trim(strings.TrimPrefix(lastLine(said, err), "drey: "), "."), ""
	switch {
	case strings.Contains(text, "Permission denied (") || strings.Contains(text, "Too many authentication failures"):
		advice = fmt.Sprintf(": ssh %s has to work without a password (ssh-copy-id %[1]s sees to that)", host)
	case strings.Contains(text, "Host key verification failed"):
		advice = fmt.Sprintf(": call ssh %s once, and accept its key", host)
	}
	return errors.New(text + advice)
}

// luggage is what a machine gets: drey, and credentials for what it is to run.
type luggage struct {
	mark    string            // of what it has
	program string            // where drey is on this machine
	version string            // as drey version says it
	certs   map[string]string // files, by their names there

	once sync.Once
	all  []byte // packed
	err  error
}

// Names in a cluster's folder on another machine.
const (
	programFile = "drey"
	markFile    = "complete" // is written last, and has the luggage's mark
)

// pack returns the luggage for those who run some of the cluster elsewhere.
func (c *Cluster) pack(program, version string, roles ...auth.Role) (l *luggage, err error) {
	l = &luggage{program: program, version: version, certs: map[string]string{}}
	for _, r := range roles {
		files, _ := filepath.Glob(filepath.Join(c.credentials(r), "*"))
		for _, name := range files {
			l.certs[path.Join(certsDir, string(r), filepath.Base(name))] = name
		}
	}
	h := sha256.New()
	for _, name := range append([]string{program}, slices.Sorted(maps.Values(l.certs))...) {
		var f *os.File
		if f, err = os.Open(name); err != nil {
			break
		}
		_, err = io.Copy(h, f)
		if err = errors.Join(err, f.Close()); err != nil {
			break
		}
	}
	l.mark = hex.EncodeToString(h.Sum(nil))[:16]
	return l, err
}

// packed returns it as a compressed tar file, without the program for a machine that has one.
func (l *luggage) packed(own bool) (io.Reader, error) {
	if own {
		var b bytes.Buffer
		return &b, l.write(&b, true)
	}
	l.once.Do(func() {
		var b bytes.Buffer
		l.err = l.write(&b, false)
		l.all = b.Bytes()
	})
	return bytes.NewReader(l.all), l.err
}

func (l *luggage) write(to io.Writer, own bool) error {
	z, _ := gzip.NewWriterLevel(to, gzip.BestSpeed)
	t := tar.NewWriter(z)
	add := func(name string, mode int64, data []byte) error {
		if err := t.WriteHeader(&tar.Header{Name: name, Mode: mode, Size: int64(len(data)), ModTime: time.Now()}); err != nil {
			return err
		}
		_, err := t.Write(data)
		return err
	}
	var err error
	for name, file := range l.certs {
		text, e := os.ReadFile(file)
		err = errors.Join(err, e, add(name, 0o600, text))
	}
	if !own {
		text, e := os.ReadFile(l.program)
		err = errors.Join(err, e, add(programFile, 0o700, text))
	}
	return errors.Join(err, add(markFile, 0o600, []byte(l.mark+"\n")), t.Close(), z.Close())
}

// systems and processors are Go's names of what uname prints.
var (
	systems    = map[string]string{"Linux": "linux", "Darwin": "darwin"}
	processors = map[string]string{"x86_64": "amd64", "amd64": "amd64", "aarch64": "arm64", "arm64": "arm64"}
)

// copyTo puts the luggage into a folder on a machine, unless it is there, and returns the program to call there: this one, or for another kind of machine
// its own drey of the same version.
func (l *luggage) copyTo(ctx context.Context, host, folder string) (program string, err error) {
	out, err := ssh(ctx, host, nil, fmt.Sprintf("uname -sm; cat %s/%s 2>/dev/null || echo none; command -v drey && drey version || true", folder, markFile))
	if err != nil {
		return "", err
	}
	lines := append(strings.Split(out, "\n"), "", "", "")
	system, processor, _ := strings.Cut(lines[0], " ")
	program, own := folder+"/"+programFile, false
	if systems[system] != runtime.GOOS || processors[processor] != runtime.GOARCH {
		if !strings.HasPrefix(lines[3], "drey "+l.version+",") {
			return "", fmt.Errorf("%s is a machine of another kind (%s; this is %s/%s), so it needs a drey of its own: install drey %s there, in the PATH that ssh %[1]s has", host, lines[0], runtime.GOOS, runtime.GOARCH, l.version)
		}
		program, own = lines[2], true
	}
	if lines[1] == l.mark {
		return program, nil
	}
	packed, err := l.packed(own)
	if err != nil {
		return "", err
	}
	_, err = ssh(ctx, host, packed, fmt.Sprintf("umask 077 && mkdir -p %s && cd %[1]s && rm -f %s && tar -xzf -", folder, markFile))
	return program, err
}
