// Package spreadsheet reads the table in an Excel workbook (ECMA-376) or an OpenDocument spreadsheet.
package spreadsheet
