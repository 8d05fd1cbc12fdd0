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
	"github.com/drey-sampler/drey/internal/cluster/feature"
)

// sshOptions disable prompts, because a cluster restarts unattended, and time out on an unreachable host.
var sshOptions = []string{"-T", "-o", "BatchMode=yes", "-o", "ConnectTimeout=10"}

// sshCommand returns a command that runs a script on a host with the user's ssh. The script must not contain a single
// quote, because the login shell could be any shell.
func sshCommand(ctx context.Context, host, script string, options ...string) *exec.Cmd {
	return exec.CommandContext(ctx, "ssh", append(append(options, sshOptions...), host, "sh -c '"+script+"'")...)
}

// outputMarker is printed before a script's output, to separate it from any login banner.
const outputMarker = "drey begins"

// ssh runs a script on a host and returns its output.
func ssh(ctx context.Context, host string, input io.Reader, script string) (string, error) {
	cmd := sshCommand(ctx, host, "echo "+outputMarker+"; "+script)
	cmd.SysProcAttr = detached() // Ctrl-C goes to this process, which stops its children
	var said bytes.Buffer
	cmd.Stdin, cmd.Stderr = input, &said
	out, err := cmd.Output()
	if err == nil {
		_, answer, _ := strings.Cut(string(out), outputMarker+"\n")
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

// sshError describes an ssh failure, with advice for the cases in which ssh would have prompted.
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

// payload is what is installed on a host: drey and the credentials for the roles it runs.
type payload struct {
	checksum string            // of the program and the credentials
	program  string            // path of drey on this machine
	version  string            // as printed by drey version
	certs    map[string]string // local paths, by remote name

	programSum string // checksum of the program alone
	// homes has a *sync.Once for each home folder, which the first of its hosts uses to copy the program there.
	homes sync.Map

	once sync.Once
	all  []byte // the full archive
	err  error
}

// File names in a cluster's folder on a host.
const (
	programFile = "drey"
	markFile    = "complete" // written last; holds the payload's checksum
	// programMark, followed by the program's checksum, names an empty file beside a complete copy of it.
	programMark = "program-"
)

// newPayload returns the payload for hosts that run the given roles.
func (c *Cluster) newPayload(program, version string, roles ...auth.Role) (l *payload, err error) {
	l = &payload{program: program, version: version, certs: map[string]string{}}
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
		if name == program {
			l.programSum = hex.EncodeToString(h.Sum(nil))[:16]
		}
	}
	l.checksum = hex.EncodeToString(h.Sum(nil))[:16]
	return l, err
}

// archive returns the payload as a gzipped tar file, without the program if the host has one.
func (l *payload) archive(own bool) (io.Reader, error) {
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

func (l *payload) write(to io.Writer, own bool) error {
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
		err = errors.Join(err, e, add(programFile, 0o700, text), add(programMark+l.programSum, 0o600, nil))
	}
	return errors.Join(err, add(markFile, 0o600, []byte(l.checksum+"\n")), t.Close(), z.Close())
}

// systems and processors map the output of uname to GOOS and GOARCH.
var (
	systems    = map[string]string{"Linux": "linux", "Darwin": "darwin"}
	processors = map[string]string{"x86_64": "amd64", "amd64": "amd64", "aarch64": "arm64", "arm64": "arm64"}
)

// copyTo installs the payload in a folder on a host, unless it is already there, and returns the program to run. That
// is the copy of this one or, on another platform, the host's own drey of the same version.
func (l *payload) copyTo(ctx context.Context, host, folder string) (program string, err error) {
	out, err := ssh(ctx, host, nil, fmt.Sprintf("uname -sm; cat %s/%s 2>/dev/null || echo none; ls -di .; command -v drey && drey version || true", folder, markFile))
	if err != nil {
		return "", err
	}
	lines := append(strings.Split(out, "\n"), "", "", "", "")
	platform, installed, home, ownPath, ownVersion := lines[0], lines[1], lines[2], lines[3], lines[4]
	system, processor, _ := strings.Cut(platform, " ")
	program, own := folder+"/"+programFile, false
	if systems[system] != runtime.GOOS || processors[processor] != runtime.GOARCH {
		if label, _, _ := strings.Cut(ownVersion, ","); !feature.HasVersion(label, l.version) {
			return "", fmt.Errorf("%s is a machine of another kind (%s; this is %s/%s), so it needs a drey of its own: install drey %s there, in the PATH that ssh %[1]s has", host, platform, runtime.GOOS, runtime.GOARCH, l.version)
		}
		program, own = ownPath, true
	}
	if installed == l.checksum {
		return program, nil
	}
	// Hosts whose homes have the same inode number probably share one. If they don't, they have only waited.
	once, _ := l.homes.LoadOrStore(home, new(sync.Once))
	first := false
	once.(*sync.Once).Do(func() { first, err = true, l.install(ctx, host, folder, own) })
	if !first {
		err = l.install(ctx, host, folder, own)
	}
	return program, err
}

// linkScript prepares the folder %[1]s, and gives it a hard link to the program %[3]s if another folder in the same home
// has that with the mark %[2]s. Each folder can then be removed without regard to the others.
const linkScript = `umask 077 && mkdir -p %[1]s && cd %[1]s && rm -f ` + markFile + ` || exit; ` +
	`if test -e %[2]s; then echo present; exit; fi; rm -f ` + programMark + `* %[3]s; ` +
	`for mark in ../*/%[2]s; do if test -e "$mark" && { ln "${mark%%/*}/%[3]s" . || cp "${mark%%/*}/%[3]s" .; }; ` +
	`then : >%[2]s; echo present; exit; fi; done`

// install writes the payload into a folder on a host. It sends the program only if that home has no copy yet.
func (l *payload) install(ctx context.Context, host, folder string, own bool) error {
	out, err := ssh(ctx, host, nil, fmt.Sprintf(linkScript, folder, programMark+l.programSum, programFile))
	if err != nil {
		return err
	}
	packed, err := l.archive(own || out == "present")
	if err != nil {
		return err
	}
	_, err = ssh(ctx, host, packed, fmt.Sprintf("umask 077 && cd %s && tar -xzf -", folder))
	return err
}
