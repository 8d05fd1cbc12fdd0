package runplot

import (
	"io"
	"path/filepath"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/export"
	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/view/canvas"
)

const (
	margin   = 14 // around a plot in a file, in CSS pixels
	pngScale = 2  // device pixels per CSS pixel, as on high-density screens
)

// unsupported are the extensions of image formats that users may ask for and drey does not write.
var unsupported = []string{".pdf", ".jpg", ".jpeg", ".gif", ".webp", ".eps", ".tiff", ".bmp"}

// CheckPath rejects the name of an image format that Save does not write.
func CheckPath(path string) error {
	if slices.Contains(unsupported, strings.ToLower(filepath.Ext(path))) {
		return fitted.Invalidf("--to %s: plots are written as .svg or .png", path)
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
