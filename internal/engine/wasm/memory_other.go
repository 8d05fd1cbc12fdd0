//go:build !linux

package wasm

import "github.com/tetratelabs/wazero/experimental"

func fromSystem(int) experimental.LinearMemory { return nil }
