package golang

import (
	"os"
	"path/filepath"
)

// PackageVariable is the environment variable that gives a program its package's directory, when drey run DIR has
// built and started it.
const PackageVariable = "DREY_PACKAGE"

// DataPath resolves the path of a data file that a program names: relative to the working directory or, if the file
// is not there, to the directory of the program's package, which may be "".
func DataPath(path, packageDir string) string {
	if packageDir == "" || filepath.IsAbs(path) {
		return path
	}
	if _, err := os.Stat(path); err == nil {
		return path
	}
	inPackage := filepath.Join(packageDir, path)
	if _, err := os.Stat(inPackage); err != nil {
		return path
	}
	return inPackage
}
