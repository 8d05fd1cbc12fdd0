package transport

// OpenPage requests a dashboard link with permission to modify runs. Reply: PageLink.
type OpenPage struct {
	Command Command
}

func (m *OpenPage) fields(c *codec) { m.Command.visit(c) }

// Subject implements Sealed.
func (m *OpenPage) Subject() Subject { return control(m, m.Command.Party) }

// LookPage requests a read-only dashboard link. Reply: PageLink.
type LookPage struct {
	Command Command
}

func (m *LookPage) fields(c *codec) { m.Command.visit(c) }

// Subject implements Sealed.
func (m *LookPage) Subject() Subject { return control(m, m.Command.Party) }

// PageLink holds a dashboard link. It is single-use if the cluster requires credentials.
type PageLink struct {
	URL string
}

func (m *PageLink) fields(c *codec) { c.text("URL", &m.URL, maxText) }
