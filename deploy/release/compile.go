package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// mainPackage is the package of the executable.
const mainPackage = "./cmd/drey"

// Empty files that the executable embeds. compile fills them through an overlay, so the checkout stays unchanged.
const (
	embeddedStamp   = "internal/version/build/stamp.txt"
	embeddedNotices = "internal/provision/image/notices.txt"
)

// noticesFile is the name of the notices in archives, wheels and images.
const noticesFile = "THIRD_PARTY_NOTICES.txt"

type platform struct{ system, architecture string }

func parsePlatform(name string) (platform, error) {
	system, architecture, _ := strings.Cut(name, "/")
	if system == "" || architecture == "" {
		return platform{}, fmt.Errorf("-platform %s: want GOOS/GOARCH, such as linux/amd64", name)
	}
	return platform{system, architecture}, nil
}

func (p platform) String() string { return p.system + "/" + p.architecture }

// environment returns the variables that make the go command select this platform's packages.
func (p platform) environment() []string {
	return []string{"CGO_ENABLED=0", "GOOS=" + p.system, "GOARCH=" + p.architecture, "GOWORK=off"}
}

// compile writes the executable, stamped with its version, and its notices into dir. Unless it has to be reproducible,
// it reuses the packages that a plain go build has compiled.
func compile(dir string, target platform, reproducible bool) error {
	stamp, err := version(".")
	if err != nil {
		return err
	}
	text, err := notices(".", target)
	if err != nil {
		return err
	}
	scratch, err := os.MkdirTemp("", "drey-release-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(scratch) }()
	overlay, err := writeOverlay(scratch, map[string]string{embeddedStamp: stamp, embeddedNotices: text})
	if err != nil {
		return err
	}
	args := []string{"build", "-overlay", overlay, "-buildvcs=false", "-ldflags=-s -w -buildid=", "-o", dir + string(filepath.Separator)}
	env := target.environment()
	if reproducible {
		args, env = append(args, "-trimpath"), append(env, "GOAMD64=v1")
	}
	if _, err := output(".", env, "go", append(args, mainPackage)...); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, noticesFile), []byte(text), 0o644)
}

// writeOverlay writes the given contents of files into dir, and returns the argument for go build -overlay.
func writeOverlay(dir string, contents map[string]string) (string, error) {
	replace := map[string]string{}
	for path, text := range contents {
		replace[path] = filepath.Join(dir, filepath.Base(path))
		if err := os.WriteFile(replace[path], []byte(text), 0o600); err != nil {
			return "", err
		}
	}
	path := filepath.Join(dir, "overlay.json")
	data, err := json.Marshal(map[string]any{"Replace": replace})
	return path, errors.Join(err, os.WriteFile(path, data, 0o600))
}
