package runplot

import (
	"io"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/export"
	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/view/canvas"
)

const (
	margin   = 14 // around a plot in a file, in CSS pixels
	pngScale = 2  // device pixels per CSS pixel, as on high-density screens
)

// formatName matches an extension that names a file format, unlike the end of fit.2 or /dev/stdout.
var formatName = regexp.MustCompile(`^\.[a-z]+$`)

// CheckPath rejects the name of a format that Save does not write.
func CheckPath(path string) error {
	if ext := strings.ToLower(filepath.Ext(path)); formatName.MatchString(ext) && ext != ".svg" && ext != ".png" {
		return fitted.Invalidf("--to %s: plots are written as .svg or .png", path)
	}
	return nil
}

// CheckPlotOrTablePath is CheckPath for a result that can also be written by export.SaveTable.
func CheckPlotOrTablePath(path string) error {
	if !export.IsTablePath(path) && CheckPath(path) != nil {
		return fitted.Invalidf("--to %s: the table is written as .csv, .xlsx or .json, and plots are written as .svg or .png", path)
	}
	return nil
}

// Save writes a plot to a file: as PNG if its name ends in .png, and otherwise as SVG.
func Save(path string, p canvas.Figure, theme *canvas.Theme) error {
	if err := CheckPath(path); err != nil {
		return err
	}
	write := WriteSVG
	if strings.EqualFold(filepath.Ext(path), ".png") {
		write = WritePNG
	}
	return export.WriteFile(path, func(w io.Writer) error { return write(w, p, theme) })
}

// WriteSVG writes a plot as a standalone SVG image.
func WriteSVG(w io.Writer, p canvas.Figure, theme *canvas.Theme) error {
	_, err := io.WriteString(w, p.WithMargin(margin).SVG(canvas.Width+2*margin, theme))
	return err
}

// WritePNG writes a plot as a PNG image.
func WritePNG(w io.Writer, p canvas.Figure, theme *canvas.Theme) error {
	return p.WithMargin(margin).PNG(w, canvas.Width+2*margin, pngScale, theme)
}
