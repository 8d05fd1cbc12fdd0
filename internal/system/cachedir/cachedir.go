// Package cachedir locates drey's directory in the user's cache.
package cachedir

import (
	"os"
	"path/filepath"
)

// Path returns a path in that directory, without creating anything. The error is that of [os.UserCacheDir].
func Path(elem ...string) (string, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", err
	}
	return filepath.Join(cache, "drey", filepath.Join(elem...)), nil
}
