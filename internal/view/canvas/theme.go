package canvas

// Theme gives each Ink a colour: any CSS colour for SVG, and #rrggbb for PNG.
type Theme struct {
	Background, Text, Muted, Faint, Warn string
	Series                               []string
}

// Light is for print and most screens. Its series colours are the colour-blind-safe palette of Okabe and Ito.
var Light = &Theme{
	Background: "#ffffff", Text: "#1f2933", Muted: "#616e7c", Faint: "#e4e7eb", Warn: "#d4161d",
	Series: []string{"#0072b2", "#e69f00", "#009e73", "#cc79a7", "#56b4e9", "#a0522d"},
}

// Dark has lighter shades of the same colours, on a dark background.
var Dark = &Theme{
	Background: "#14181d", Text: "#e6eaee", Muted: "#9aa5b1", Faint: "#2b323a", Warn: "#ff6b6b",
	Series: []string{"#4ba3dc", "#f0b429", "#2fc79a", "#e39bc6", "#8bd0f7", "#cf8f63"},
}

// Inherited takes its colours from the page that embeds the SVG, through the CSS variables --paper, --text, --muted,
// --faint, --warn and --series-0 to --series-5. They default to those of Light.
var Inherited = func() *Theme {
	named := func(name, otherwise string) string { return "var(--" + name + "," + otherwise + ")" }
	out := &Theme{
		Background: named("paper", Light.Background), Text: named("text", Light.Text), Muted: named("muted", Light.Muted),
		Faint: named("faint", Light.Faint), Warn: named("warn", Light.Warn),
	}
	for i, colour := range Light.Series {
		out.Series = append(out.Series, named("series-"+string(rune('0'+i)), colour))
	}
	return out
}()

// Variables returns the CSS declarations that give Inherited the colours of this theme.
func (l *Theme) Variables() string {
	out := "--paper:" + l.Background + ";--text:" + l.Text + ";--muted:" + l.Muted + ";--faint:" + l.Faint + ";--warn:" + l.Warn
	for i, colour := range l.Series {
		out += ";--series-" + string(rune('0'+i)) + ":" + colour
	}
	return out
}

func (l *Theme) colour(ink Ink) string {
	switch ink {
	case Background:
		return l.Background
	case Text:
		return l.Text
	case Muted:
		return l.Muted
	case Faint:
		return l.Faint
	case Warn:
		return l.Warn
	}
	return l.Series[int(ink-FirstSeries)%len(l.Series)]
}
