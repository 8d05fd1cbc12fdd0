package canvas

import (
	"bytes"
	"image"
	"image/color"
	"image/png"
	"strings"
	"testing"
)

// sample uses every drawing primitive of a canvas.
var sample = Figure{Title: `a "sample"`, Draw: func(c *Canvas) {
	c.Width = 160
	c.Text(0, 12, "a<b\x1b", Font{})
	c.Text(160, 12, "right", Font{Anchor: End, Ink: Muted, Tooltip: "on the right"})
	c.Rect(Style{Ink: FirstSeries}, 16, 16, 48, 48)
	c.Path(Style{Ink: Warn, Width: 2}, []Point{{64, 24}, {96, 24}, {96.04, 24}, {96, 40}})
	c.Path(Style{Ink: Text, Width: 1, Dashed: true}, []Point{{104, 40}, {152, 40}})
	c.Dots(Style{Ink: Text}, 4, Point{136, 24})
	c.Rings(Style{Ink: Text}, 4, Point{152, 24})
	c.Extend(48)
}}

func TestSVG(t *testing.T) {
	got := sample.SVG(0, Light)
	for _, want := range []string{
		`width="160" height="48"`, `aria-label="a &#34;sample&#34;"`, `>a&lt;b\x1b</text>`, `text-anchor="end"><title>on the right</title>right<`,
		`d="M16 16l32 0 0 32-32 0Z"`, `d="M64 24l32 0 0 16"`, `stroke-dasharray`, `M136 24h0`, `<circle cx="152" cy="24" r="4"/>`,
	} {
		if !strings.Contains(got, want) {
			t.Errorf("no %s in %s", want, got)
		}
	}
	if page := sample.SVG(0, Inherited); !strings.Contains(page, `fill="var(--series-0,#0072b2)"`) || !strings.Contains(Dark.Variables(), "--series-0:#4ba3dc") {
		t.Errorf("a page can't choose the colours of %s", page)
	}
}

func TestPNG(t *testing.T) {
	var b bytes.Buffer
	if err := sample.PNG(&b, 0, 2, Light); err != nil {
		t.Fatal(err)
	}
	got, err := png.Decode(&b)
	if err != nil || got.Bounds() != image.Rect(0, 0, 320, 96) {
		t.Fatalf("%v, %v", got.Bounds(), err)
	}
	for at, want := range map[image.Point]string{
		{1, 95}: Light.Background, {64, 64}: Light.Series[0], {33, 33}: Light.Series[0], {160, 48}: Light.Warn, {192, 70}: Light.Warn, {160, 60}: Light.Background,
		{272, 48}: Light.Text, {304, 48}: Light.Background, {304, 40}: Light.Text,
	} {
		if have := color.NRGBAModel.Convert(got.At(at.X, at.Y)); have != parseColour(want, 1) {
			t.Errorf("%v is %v, want %s", at, have, want)
		}
	}
	dark := 0
	for x := range 60 {
		for y := range 30 {
			if r, _, _, _ := got.At(x, y).RGBA(); r < 0x8000 {
				dark++
			}
		}
	}
	if dark < 60 || dark > 600 {
		t.Errorf("a text of five letters has %d dark pixels", dark)
	}
}

// TestLetters checks that glyphs missing from the Go font come from a fallback font, or are drawn as its box.
func TestLetters(t *testing.T) {
	for _, letter := range "aÄλж東🙂\u200b" {
		if g := glyphOf(letter, 24*64); g.advance <= 0 && letter != '\u200b' {
			t.Errorf("%c has no width", letter)
		}
	}
}

func TestTerminal(t *testing.T) {
	const want = `
a<b\x1b        right
  ⣿⣿⣿⣿  ⠤⠤⠤⠤⡄    ● ○
  ⣿⣿⣿⣿      ⠇⠄⠠⠄⠠⠄⠠⠄
`
	if got := "\n" + sample.Terminal(20, false); got != want {
		t.Errorf("%s, want %s", got, want)
	}
	if got := sample.Terminal(20, true); !strings.Contains(got, "\x1b[0;34m⣿⣿⣿⣿") || strings.Contains(got, "\x1b\x1b") {
		t.Errorf("%q", got)
	}
}
