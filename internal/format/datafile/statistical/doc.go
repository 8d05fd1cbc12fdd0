// Package statistical reads the files of SPSS, Stata and R, with their value labels, factors, dates and missing values,
// and the text of R's dump.
package statistical
