package column

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
)

// Formats that drey recognises but does not read, each with a way to convert it.

type unsupportedFormat struct {
	extensions string   // separated by spaces
	magic      []string // the first bytes, one of which its files have; nil if they are not distinctive
	what       string
	remedy     string
}

// inR returns the remedy of reading a file in R with a function.
func inR(function string) string {
	return `convert it in R with saveRDS(` + function + `("FILE"), "data.rds")`
}

// inPandas returns the remedy of reading a file in Python with a call.
func inPandas(call string) string {
	return `convert it in Python with pandas.` + call + `.to_parquet("data.parquet")`
}

const saveAsXLSX = "save it as .xlsx, or run soffice --headless --convert-to xlsx FILE"

var unsupportedFormats = []unsupportedFormat{
	{".sas7bdat", []string{strings.Repeat("\x00", 12) + "\xc2\xea\x81\x60"}, "a SAS data set", inR("haven::read_sas")},
	{".xpt .xport", []string{"HEADER RECORD*******LIB"}, "a SAS transport file", inR("haven::read_xpt")},
	{".sas7bcat", nil, "a SAS format catalog", `convert its data set in R with saveRDS(haven::read_sas("DATA.sas7bdat", "FILE"), "data.rds")`},
	{".xls", []string{"\xd0\xcf\x11\xe0"}, "an Excel 97-2003 or password-protected workbook", saveAsXLSX},
	{".xlsb", nil, "a binary Excel workbook", saveAsXLSX},
	{".dbf", nil, "a dBase table", saveAsXLSX},
	{".numbers", nil, "a Numbers spreadsheet", "export it from Numbers as .xlsx or .csv"},
	{".gsheet", nil, "a link to Google Sheets", "download the sheet as .xlsx or .csv"},
	{".por", nil, "an SPSS portable file", inR("haven::read_por")},
	{".spv .sps", nil, "SPSS output or syntax", "save the data from the Data Editor as .sav"},
	{"", []string{"\x1c\x00\x00\x00\x00\x00\x00\x00ENCRYPTED"}, "an encrypted SPSS file", "save a copy without a password"},
	{".fst", nil, "an fst file", inR("fst::read_fst")},
	{".qs", nil, "a qs file", inR("qs::qread")},
	{".jasp .omv", nil, "a JASP or jamovi project", "export its data as .csv"},
	{".jmp .mpx .mtw .mwx", nil, "a JMP or Minitab file", "export its data as .csv or .xlsx"},
	{".mat", []string{"MATLAB 5.0 MAT", "MATLAB 7.3 MAT"}, "a MATLAB file", `convert it in MATLAB with writetable(TABLE, "data.csv")`},
	{".pkl .pickle", nil, "a Python pickle", inPandas(`read_pickle("FILE")`)},
	{".h5 .hdf5 .hdf", []string{"\x89HDF"}, "an HDF5 file", inPandas(`read_hdf("FILE")`)},
	{".orc", nil, "an ORC file", inPandas(`read_orc("FILE")`)},
	{".nc", []string{"CDF\x01", "CDF\x02"}, "a netCDF file", `convert it in Python with xarray.open_dataset("FILE").to_dataframe().to_csv("data.csv")`},
	{".sqlite .sqlite3 .db", []string{"SQLite format 3"}, "a database", `export a table with sqlite3 -header -csv FILE "SELECT * FROM name" > data.csv`},
	{".duckdb", nil, "a DuckDB database", `export a table with duckdb FILE "COPY name TO 'data.parquet'"`},
	{".mdb .accdb", nil, "an Access database", "export a table as .xlsx or .csv"},
	{".bz2 .xz .zst .7z .rar .tar .tgz", nil, "an archive other than .gz or .zip", "unpack it first"},
}

func (f *unsupportedFormat) errorAt(path string) error {
	return fmt.Errorf("%s: %s can't be read: %s", path, f.what, f.remedy)
}

// UnsupportedName returns the error for a file with an extension that no reader has.
func UnsupportedName(path, extension string) error {
	for _, f := range unsupportedFormats {
		if slices.Contains(strings.Fields(f.extensions), extension) {
			return f.errorAt(path)
		}
	}
	return fmt.Errorf("%s: unknown kind of data file: the name must end in %s", path, formats)
}

// UnsupportedContent returns the error for data that begin like an unsupported format, or nil.
func UnsupportedContent(path string, data []byte) error {
	for _, f := range unsupportedFormats {
		if slices.ContainsFunc(f.magic, func(magic string) bool { return bytes.HasPrefix(data, []byte(magic)) }) {
			return f.errorAt(path)
		}
	}
	return nil
}

// NotA returns the error for a file whose content is not what its extension says.
func NotA(path, what string, data []byte) error {
	if err := UnsupportedContent(path, data); err != nil {
		return err
	}
	return fmt.Errorf("%s: not %s, or one that is truncated", path, what)
}

// formats lists the supported extensions, for messages.
const formats = ".json, .csv, .tsv, .txt, .jsonl, .parquet, .arrow, .feather, .xlsx, .ods, .sav, .dta, .rds, .RData, .R, .npy or .npz, and then .gz or .zip if it is packed"

// TextExtensions are the extensions of text tables.
var TextExtensions = []string{".csv", ".tsv", ".tab", ".txt", ".dat"}
