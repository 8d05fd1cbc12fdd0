package cli

import (
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/drey-sampler/drey/internal/analysis/export"
	"github.com/drey-sampler/drey/internal/text/screen"
	"github.com/drey-sampler/drey/internal/view/canvas"
)

// The looks of pictures.
const (
	lightLook = "light"
	darkLook  = "dark"
)

// magnified is how many pixels of a PNG a pixel of a picture is: screens and projectors have as many.
const magnified = 2

// margin is the room around a picture in a file, in pixels.
const margin = 14

// otherPictures are the endings of files that people may want, and drey doesn't write.
var otherPictures = []string{".pdf", ".jpg", ".jpeg", ".gif", ".webp", ".eps", ".tiff", ".bmp"}

// pictureFile is where a picture goes, and how it looks.
type pictureFile struct {
	to   string // "": to the output
	look string
}

func (f *pictureFile) add(flags *pflag.FlagSet) {
	f.look = lightLook
	flags.Var(&choice{&f.look, []string{lightLook, darkLook}}, "look", "colours")
	flags.StringVar(&f.to, "to", "", "`file` to write, .svg or .png (default: the terminal, or SVG to what > and | name)")
}

func (f *pictureFile) check() error {
	if ending := strings.ToLower(filepath.Ext(f.to)); slices.Contains(otherPictures, ending) {
		return usage("--to %s: pictures are written as .svg or .png", f.to)
	}
	return nil
}

// writePicture writes a picture to the file that was named, else as letters on a terminal, else as SVG.
func (c *command) writePicture(p canvas.Picture, f pictureFile) error {
	look := canvas.Light
	if f.look == darkLook {
		look = canvas.Dark
	}
	svg := func(w io.Writer) error {
		_, err := io.WriteString(w, p.Framed(margin).SVG(canvas.Width+2*margin, look))
		return err
	}
	if f.to != "" {
		if strings.EqualFold(filepath.Ext(f.to), ".png") {
			return export.WriteFile(f.to, func(w io.Writer) error { return p.Framed(margin).PNG(w, canvas.Width+2*margin, magnified, look) })
		}
		return export.WriteFile(f.to, svg)
	}
	if file, ok := c.Out.(*os.File); ok && terminal(file) {
		columns, _ := terminalSize(file)()
		if columns < narrowest {
			columns = screen.Columns
		}
		_, err := io.WriteString(c.Out, p.Terminal(min(columns, widest), os.Getenv("NO_COLOR") == "" && os.Getenv("TERM") != "dumb"))
		return err
	}
	return svg(c.Out)
}

// A picture on a terminal has so many columns.
const (
	narrowest = 40
	widest    = 120
)
