package transport

// PutData registers a named data set: files whose parts are objects in Inputs. They are kept until DropData, whether or
// not runs use them. Reply: Done.
type PutData struct {
	Command Command
	Name    RunID // a token, like a run ID
	Time    int64 // client's clock, in ns since 1970
	Files   []File
}

func (m *PutData) fields(c *codec) {
	m.Command.visit(c)
	c.run("Name", &m.Name)
	c.i64("Time", &m.Time)
	list(c, "Files", &m.Files, MaxFiles, func(c *codec, f *File) { f.visit(c) })
}

// Subject implements Sealed.
func (m *PutData) Subject() Subject { return control(m, m.Command.Party) }

// DropData removes a data set. Reply: Done.
type DropData struct {
	Command Command
	Name    RunID
}

func (m *DropData) fields(c *codec) {
	m.Command.visit(c)
	c.run("Name", &m.Name)
}

// Subject implements Sealed.
func (m *DropData) Subject() Subject { return control(m, m.Command.Party) }

// GetData asks for the files of a data set. Reply: Pulled, whose objects are of Inputs.
type GetData struct {
	Command Command
	Name    RunID
}

func (m *GetData) fields(c *codec) {
	m.Command.visit(c)
	c.run("Name", &m.Name)
}

// Subject implements Sealed.
func (m *GetData) Subject() Subject { return control(m, m.Command.Party) }

// DataSets asks for all data sets. Reply: DataSetList.
type DataSets struct{ Command Command }

func (m *DataSets) fields(c *codec) { m.Command.visit(c) }

// Subject implements Sealed.
func (m *DataSets) Subject() Subject { return control(m, m.Command.Party) }

// MaxDataSets is the maximum number of data sets in a cluster.
const MaxDataSets = 4096

// DataSetList lists the data sets by name.
type DataSetList struct{ Sets []DataSet }

// DataSet describes a stored data set.
type DataSet struct {
	Name  RunID
	Time  int64 // upload time, in ns since 1970
	Files uint32
	Bytes uint64
}

func (m *DataSetList) fields(c *codec) {
	list(c, "Sets", &m.Sets, MaxDataSets, func(c *codec, s *DataSet) {
		c.run("Name", &s.Name)
		c.i64("Time", &s.Time)
		c.u32("Files", &s.Files)
		c.u64("Bytes", &s.Bytes)
	})
}

// Describe returns the data set's entry in a DataSetList.
func (m *PutData) Describe() DataSet {
	out := DataSet{Name: m.Name, Time: m.Time, Files: uint32(len(Parts(m.Files)))}
	for _, f := range m.Files {
		out.Bytes += f.Object.Size
	}
	return out
}
