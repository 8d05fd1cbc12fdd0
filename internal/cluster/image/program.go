package image

import (
	"bytes"
	"context"
	"debug/elf"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
)

// architectures maps ELF machine types to GOARCH, for the CPUs that drey's compiled engine supports.
var architectures = map[elf.Machine]string{elf.EM_X86_64: "amd64", elf.EM_AARCH64: "arm64"}

// ReadProgram reads an executable. It fails unless that is statically linked, since the image has no libc.
func ReadProgram(path string) (Program, error) {
	data, err := os.ReadFile(path)
	if err != nil {
		return Program{}, err
	}
	f, err := elf.NewFile(bytes.NewReader(data))
	if err != nil || f.OSABI != elf.ELFOSABI_NONE && f.OSABI != elf.ELFOSABI_LINUX || architectures[f.Machine] == "" {
		return Program{}, fmt.Errorf("%s is not a Linux executable for amd64 or arm64", path)
	}
	if slices.ContainsFunc(f.Progs, func(p *elf.Prog) bool { return p.Type == elf.PT_INTERP }) {
		return Program{}, fmt.Errorf("%s is dynamically linked", path)
	}
	return Program{architectures[f.Machine], data}, nil
}

// Compile builds drey for Linux from the module in dir. The result depends on neither the machine nor the time.
func Compile(ctx context.Context, dir, architecture string) (Program, error) {
	scratch, err := os.MkdirTemp("", "drey-image-")
	if err != nil {
		return Program{}, err
	}
	defer func() { _ = os.RemoveAll(scratch) }()
	path := filepath.Join(scratch, "drey")
	cmd := exec.CommandContext(ctx, "go", "build", "-trimpath", "-buildvcs=false", "-ldflags=-s -w -buildid=", "-o", path, "./cmd/drey")
	cmd.Dir = dir
	cmd.Env = append(cmd.Environ(), "CGO_ENABLED=0", "GOOS=linux", "GOARCH="+architecture, "GOFLAGS=", "GOAMD64=v1", "GOWORK=off")
	if out, err := cmd.CombinedOutput(); ctx.Err() != nil {
		return Program{}, context.Cause(ctx)
	} else if err != nil {
		return Program{}, fmt.Errorf("compile drey for linux/%s: %w\n%s", architecture, err, bytes.TrimSpace(out))
	}
	data, err := os.ReadFile(path)
	return Program{architecture, data}, err
}
