package solver

import (
	"strings"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// IsShortcut reports whether an instruction is a call of package linalg with derivative rules that only save time. Its
// body has the same derivatives, so it does not rule out passes that inline calls, such as that for sufficient statistics.
func IsShortcut(n *tensor.Node) bool {
	return n.Op == tensor.OpCall && strings.HasPrefix(n.Attr.Name, "linalg.")
}
