package canvas

// Look says which colours inks are: of SVG any that it knows, of PNG #rrggbb.
type Look struct {
	Paper, Text, Muted, Faint, Warn string
	Series                          []string
}

// Light is for paper and most screens. The colours of series are those of Okabe and Ito, which people who don't see all colours can tell apart.
var Light = &Look{
	Paper: "#ffffff", Text: "#1f2933", Muted: "#616e7c", Faint: "#e4e7eb", Warn: "#d4161d",
	Series: []string{"#0072b2", "#e69f00", "#009e73", "#cc79a7", "#56b4e9", "#a0522d"},
}

// Dark is for dark screens: the same colours, lighter.
var Dark = &Look{
	Paper: "#14181d", Text: "#e6eaee", Muted: "#9aa5b1", Faint: "#2b323a", Warn: "#ff6b6b",
	Series: []string{"#4ba3dc", "#f0b429", "#2fc79a", "#e39bc6", "#8bd0f7", "#cf8f63"},
}

// Page takes the colours of the page that an SVG stands in, which sets the variables --paper, --text, --muted, --faint, --warn and
// --series-0 to --series-5. Without them it is Light.
var Page = func() *Look {
	named := func(name, otherwise string) string { return "var(--" + name + "," + otherwise + ")" }
	out := &Look{
		Paper: named("paper", Light.Paper), Text: named("text", Light.Text), Muted: named("muted", Light.Muted),
		Faint: named("faint", Light.Faint), Warn: named("warn", Light.Warn),
	}
	for i, colour := range Light.Series {
		out.Series = append(out.Series, named("series-"+string(rune('0'+i)), colour))
	}
	return out
}()

// Variables returns the declarations of CSS that make a page's pictures look so.
func (l *Look) Variables() string {
	out := "--paper:" + l.Paper + ";--text:" + l.Text + ";--muted:" + l.Muted + ";--faint:" + l.Faint + ";--warn:" + l.Warn
	for i, colour := range l.Series {
		out += ";--series-" + string(rune('0'+i)) + ":" + colour
	}
	return out
}

func (l *Look) colour(ink Ink) string {
	switch ink {
	case Paper:
		return l.Paper
	case Text:
		return l.Text
	case Muted:
		return l.Muted
	case Faint:
		return l.Faint
	case Warn:
		return l.Warn
	}
	return l.Series[int(ink-First)%len(l.Series)]
}
