package statistical

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/text/encoding/charmap"

	"github.com/drey-sampler/drey/internal/format/datafile/column"
	"github.com/drey-sampler/drey/internal/text/charset"
)

// Columns from the typed vectors of SPSS and R. Their elements get the types that the same values have in a CSV file.

// numberColumn returns a column of numbers in which NaN is missing. SPSS stores integers as floats, and so does R
// by default, so integral values become integers.
func numberColumn(name string, x []float64) column.Column {
	c := column.Column{Name: name, Shape: []int{len(x)}}
	integral := true
	for i, v := range x {
		if v != v {
			c.Gaps = append(c.Gaps, i)
		}
		integral = integral && v == math.Trunc(v) && math.Abs(v) <= 1<<53
	}
	if !integral {
		c.F64 = x
		return c
	}
	c.I64 = make([]int64, len(x))
	for i, v := range x {
		c.I64[i] = int64(v)
	}
	return c
}

// textColumn returns a column of strings in which "" is missing.
func textColumn(name string, texts []string) column.Column {
	c := column.Column{Name: name, Shape: []int{len(texts)}, Strings: texts}
	for i, s := range texts {
		if s == "" {
			c.Gaps = append(c.Gaps, i)
		}
	}
	return c
}

// dateColumn returns dates as text, given in units of some seconds since an epoch, which is a Unix time. Times are
// rounded to milliseconds, since a float of this size holds little more.
func dateColumn(name string, x []float64, unit, epoch float64) column.Column {
	const first, last = -62135596800, 253402300799 // the years 1 to 9999
	texts := make([]string, len(x))
	for i, v := range x {
		seconds := float64(v*unit) + epoch
		if seconds < first || seconds > last {
			return unusableColumn(name, "row %d is not a date of the years 1 to 9999", i+1)
		}
		if v == v {
			texts[i] = column.InSeconds(int64(math.Round(seconds*1e3)), 1e3, column.DateText)
		}
	}
	return textColumn(name, texts)
}

// userMissing holds a variable's user-defined missing values, such as 99 for "refused".
type userMissing struct {
	numbers []float64
	between []float64 // an inclusive range, or nil
	texts   []string
}

// clearNumbers replaces the missing values in x with NaN.
func (m userMissing) clearNumbers(x []float64) {
	listed := map[float64]bool{}
	for _, v := range m.numbers {
		listed[v] = true
	}
	for i, v := range x {
		if listed[v] || len(m.between) == 2 && v >= m.between[0] && v <= m.between[1] {
			x[i] = math.NaN()
		}
	}
}

// clearTexts replaces the missing values in texts with "".
func (m userMissing) clearTexts(texts []string) {
	listed := map[string]bool{}
	for _, s := range m.texts {
		listed[s] = true
	}
	for i, s := range texts {
		if listed[s] {
			texts[i] = ""
		}
	}
}

func unusableColumn(name, format string, args ...any) column.Column {
	c := column.Column{Name: name}
	c.Unusable(fmt.Errorf("column %s: %s", name, fmt.Sprintf(format, args...)))
	return c
}

// distinct keeps the first column of each name, which is unusable if there are others.
func distinct(cs column.Columns) (kept column.Columns) {
	index := map[string]int{}
	for _, c := range cs {
		if i, twice := index[c.Name]; twice {
			kept[i].Unusable(fmt.Errorf("two columns have the same name %s: rename one", column.Quote(c.Name)))
			continue
		}
		index[c.Name] = len(kept)
		kept = append(kept, c)
	}
	return kept
}

// finishTyped marks the missing values of typed columns, and makes their names distinct. about is a note on the file.
func finishTyped(path string, all column.Columns, about string) column.Columns {
	for i := range all {
		c := &all[i]
		if len(c.Shape) > 0 && c.Len() > 0 {
			c.PlaceInFile = column.RowPlace(c.Name, c.Shape, 0)
		}
		if at := c.Gaps; len(at) > 0 {
			c.Gaps = nil
			where := c.Name
			if c.PlaceInFile != nil {
				where = c.PlaceInFile(at[0])
			}
			c.MarkMissing(at, fmt.Errorf("%s: the value is missing, %s", where, column.MissingOf(len(at), c.Len())))
		}
	}
	cols := distinct(all)
	for i := range cols {
		cols[i].About, cols[i].Known().About = about, about
	}
	cols.ErrorsIn(path)
	return cols
}

// codePages are the single-byte encodings that files of SPSS and R name, by their number in Windows.
var codePages = map[string]*charmap.Charmap{
	"437": charmap.CodePage437, "850": charmap.CodePage850, "852": charmap.CodePage852, "866": charmap.CodePage866,
	"874": charmap.Windows874, "1250": charmap.Windows1250, "1251": charmap.Windows1251, "1252": charmap.Windows1252,
	"1253": charmap.Windows1253, "1254": charmap.Windows1254, "1255": charmap.Windows1255, "1256": charmap.Windows1256,
	"1257": charmap.Windows1257, "1258": charmap.Windows1258, "10000": charmap.Macintosh, "20866": charmap.KOI8R,
	"28591": charmap.Windows1252, "28592": charmap.ISO8859_2, "28595": charmap.ISO8859_5, "28597": charmap.ISO8859_7,
	"28599": charmap.ISO8859_9, "28605": charmap.ISO8859_15,
}

// codePageOf returns the number of an encoding such as windows-1250, CP1250 or ISO-8859-2.
func codePageOf(encoding string) string {
	name := strings.NewReplacer("-", "", "_", "", "windows", "", "cp", "").Replace(strings.ToLower(encoding))
	if part, err := strconv.Atoi(strings.TrimPrefix(name, "iso8859")); err == nil && strings.HasPrefix(name, "iso") {
		return strconv.Itoa(28590 + part)
	}
	if number, ok := map[string]string{"utf8": "65001", "latin1": "28591", "koi8r": "20866", "macintosh": "10000"}[name]; ok {
		return number
	}
	return name
}

// textDecoder converts the strings of a file to UTF-8.
type textDecoder struct {
	encoding string // as the file names it; "" if it does not
	page     string
	failed   bool // a string that is not ASCII was in an unsupported encoding
}

func newTextDecoder(encoding string) *textDecoder {
	return &textDecoder{encoding: encoding, page: codePageOf(encoding)}
}

func (d *textDecoder) decode(b []byte) string {
	if !slices.ContainsFunc(b, func(c byte) bool { return c >= 0x80 }) {
		return string(b)
	}
	if page := codePages[d.page]; page != nil {
		out, _ := page.NewDecoder().Bytes(b) // every byte has a character
		return string(out)
	}
	switch d.page {
	case "65001": // SPSS may truncate a label within a character
		return strings.ToValidUTF8(string(b), "")
	case "", "ansix3.41968", "usascii", "ascii", "20127":
	default:
		d.failed = true
	}
	return string(charset.Decode(b))
}

// check returns an error if some text could not be decoded.
func (d *textDecoder) check(path, remedy string) error {
	if !d.failed {
		return nil
	}
	return fmt.Errorf("%s: its text is in the encoding %s, which can't be read: %s", path, column.Quote(d.encoding), remedy)
}
