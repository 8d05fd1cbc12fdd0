package dataset

// Plain converts the data to Arrays and errors, which can be sent to another process.
func (d Data) Plain() Data {
	out := Data{}
	for name, x := range d {
		switch x := x.(type) {
		case Array, error:
			out[name] = x
		case Column:
			out[name] = x.Values()
		default:
			r, err := readRaw(name, x)
			if err != nil {
				out[name] = err
				continue
			}
			out[name] = Array{Shape: r.shape, F64: r.floats, I64: r.ints, Text: r.texts}
		}
	}
	return out
}
