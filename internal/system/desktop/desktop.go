// Package desktop recognises the hidden files that desktop systems add to a user's folders. They are neither the user's
// nor drey's, so a folder that holds nothing else counts as empty.
package desktop

import (
	"os"
	"slices"
	"strings"
)

// IsMetadata reports whether a file of that name holds the view settings or thumbnails of Finder, Explorer or Dolphin, or
// is an AppleDouble file. macOS keeps extended attributes in those on file systems that have none, such as exFAT and NFS.
func IsMetadata(name string) bool {
	switch strings.ToLower(name) {
	case ".ds_store", "thumbs.db", "desktop.ini", ".directory":
		return true
	}
	return strings.HasPrefix(name, "._")
}

// IsMetadataEntry is IsMetadata for an entry of a directory, which must also be a regular file.
func IsMetadataEntry(e os.DirEntry) bool { return e.Type().IsRegular() && IsMetadata(e.Name()) }

// ReadDir is os.ReadDir without the metadata files.
func ReadDir(dir string) ([]os.DirEntry, error) {
	entries, err := os.ReadDir(dir)
	return slices.DeleteFunc(entries, IsMetadataEntry), err
}
