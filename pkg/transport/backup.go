package transport

// BackUp asks another coordinator to copy an object from the bus to its disk. Reply: Done once it is durable there, or
// an error of kind NotFound if the bus has no intact copy.
type BackUp struct {
	To     PartyID
	Bucket Bucket
	Object Object
}

func (m *BackUp) fields(c *codec) {
	c.party("To", &m.To)
	c.choice("Bucket", (*uint8)(&m.Bucket), uint8(buckets))
	m.Object.visit(c, "Object")
}

// Subject implements Sealed.
func (m *BackUp) Subject() Subject { return addressed(Copies, m, m.To) }

// Restore asks another coordinator to put its backup of an object on the bus. Reply: Done, or an error of kind NotFound
// if it has no backup.
type Restore struct {
	To     PartyID
	Bucket Bucket
	Digest Digest
}

func (m *Restore) fields(c *codec) {
	c.party("To", &m.To)
	c.choice("Bucket", (*uint8)(&m.Bucket), uint8(buckets))
	c.digest("Digest", &m.Digest)
}

// Subject implements Sealed.
func (m *Restore) Subject() Subject { return addressed(Copies, m, m.To) }
