//go:build !unix

package daemon

import "errors"

// restart is not available here, and neither is XLA, which needs it.
func restart() error { return errors.ErrUnsupported }
