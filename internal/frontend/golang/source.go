package golang

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strings"

	"github.com/drey-sampler/drey/internal/system/cachedir"
	"github.com/drey-sampler/drey/internal/version/build"
)

// FindCheckout returns the clone of drey that this program was compiled in, lies in or is called in, or "" if there is none.
func FindCheckout() string {
	_, file, _, _ := runtime.Caller(0)
	starts := []string{filepath.Dir(file)}
	if program, err := os.Executable(); err == nil {
		starts = append(starts, filepath.Dir(program))
	}
	for _, start := range append(starts, workingDir()) {
		for dir := start; filepath.IsAbs(dir) && dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
			if modulePath(dir) == build.ModulePath {
				return dir
			}
		}
	}
	return ""
}

// Unpack writes drey's embedded source to the user's cache, unless it is there already, and returns the directory. The
// directory is named for its contents, so each version has its own and all models share its compiled packages.
func Unpack(source fs.FS) (string, error) {
	files, digest, err := readSource(source)
	if err != nil {
		return "", err
	}
	cache, err := cacheDir("source")
	if err != nil {
		return "", err
	}
	dir := filepath.Join(cache, digest)
	if isModuleRoot(dir) {
		return dir, nil
	}
	if err := writeTree(dir, files); err != nil {
		return "", fmt.Errorf("unpack drey's source into %s: %w", dir, err)
	}
	return dir, nil
}

// readSource returns the files of source by path, without tests, and a digest of them.
func readSource(source fs.FS) (files map[string][]byte, digest string, err error) {
	files, hash := map[string][]byte{}, sha256.New()
	err = fs.WalkDir(source, ".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || strings.HasSuffix(path, "_test.go") {
			return err
		}
		files[path], err = fs.ReadFile(source, path)
		hash.Write(fmt.Appendf(nil, "%s\x00%d\x00", path, len(files[path])))
		hash.Write(files[path])
		return err
	})
	return files, hex.EncodeToString(hash.Sum(nil)[:8]), err
}

// writeTree creates dir atomically, since other processes may unpack or compile the same source at the same time.
func writeTree(dir string, files map[string][]byte) error {
	staging, err := os.MkdirTemp(filepath.Dir(dir), "new-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(staging) }() // gone after a successful rename
	for path, content := range files {
		path = filepath.Join(staging, filepath.FromSlash(path))
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			return err
		}
		if err := os.WriteFile(path, content, 0o644); err != nil {
			return err
		}
	}
	if os.Rename(staging, dir) == nil || isModuleRoot(dir) {
		return nil
	}
	// A cache cleaner has deleted the files and left their directories.
	if err := os.RemoveAll(dir); err != nil {
		return err
	}
	return os.Rename(staging, dir)
}

// cacheDir returns a subdirectory of drey's cache, which it creates. Without a user cache it falls back to GOCACHE, as
// the go command needs no other.
func cacheDir(name string) (string, error) {
	cache, err := cachedir.Path()
	if err == nil {
		err = os.MkdirAll(cache, 0o700)
	}
	if goCache := os.Getenv("GOCACHE"); err != nil && filepath.IsAbs(goCache) {
		cache, err = filepath.Join(goCache, "drey"), nil
	}
	if err != nil {
		return "", fmt.Errorf("no cache directory to build the model in: %w", err)
	}
	dir := filepath.Join(cache, name)
	return dir, os.MkdirAll(dir, 0o700)
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
