package chain

// Footprint is the memory that a program's chains need, in bytes, beside the data columns.
type Footprint struct {
	Shared int64 // the sessions that initialise and tune chains
	Worker int64 // of each Worker
	Chain  int64 // the state of each chain, at its largest
}

// Footprint returns the program's memory. It allocates none of it.
func (p *Program) Footprint() Footprint {
	f := Footprint{Worker: p.run.SessionBytes() + p.transform.SessionBytes()}
	for _, s := range p.starters {
		f.Shared += s.exe.SessionBytes()
	}
	if tune := p.tuner.exe.SessionBytes(); p.layout.dimension >= hugeDimension { // they are freed after each use
		f.Shared = max(f.Shared, tune)
	} else {
		f.Shared += tune
	}
	for _, i := range p.layout.state {
		f.Chain += int64(p.layout.size(i))
	}
	return f
}
