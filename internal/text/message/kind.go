// Package message gives errors, notes and advice a kind and fields, so that each front end can phrase them in its own
// language without reading their prose.
package message

// Kind says what a message is about. Programs see kinds in JSON, so kinds may be added but never renamed.
type Kind string

// Kinds of errors in a model's data.
const (
	MissingColumn Kind = "missing_column" // the data lack a column that the model needs
	MissingValues Kind = "missing_values" // a column has missing values that the model does not impute
	NotNumeric    Kind = "not_numeric"    // a column has text where the model needs numbers
	InvalidValue  Kind = "invalid_value"  // an element is NaN or infinite, or does not fit the column's type
)
