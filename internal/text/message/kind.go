// Package message gives errors, notes and advice a kind and fields, so that each front end can phrase them in its own
// language without reading their prose.
//
// A message is written once, as a template: a format string of package fmt in which --name stands for an option, and
// the verb, number or quoted text after it for the option's value. The command line prints the template as fmt would.
// Other front ends get a [Message], in which the options and commands are fields. Only templates are scanned, never
// their arguments, so a user's names and paths cannot be taken for options. See docs/adr/0057-structured-messages.md.
package message

// Kind says what a message is about. Programs see kinds in JSON, so kinds may be added but never renamed.
type Kind string

// Kinds of messages that have no more specific one.
const (
	Failure      Kind = "failure"       // a task could not be done
	InvalidInput Kind = "invalid_input" // an option, an argument or a file is wrong
	Note         Kind = "note"          // neither a result nor an error
	Plan         Kind = "plan"          // a note that says how drey will sample
)

// Kinds of errors in a model's data.
const (
	MissingColumn Kind = "missing_column" // the data lack a column that the model needs
	MissingValues Kind = "missing_values" // a column has missing values that the model does not impute
	NotNumeric    Kind = "not_numeric"    // a column has text where the model needs numbers
	InvalidValue  Kind = "invalid_value"  // an element is NaN or infinite, or does not fit the column's type
	UnknownLevel  Kind = "unknown_level"  // a category is not among the levels that the model declares
	NewGroup      Kind = "new_group"      // rows to predict have a group that the fitted data did not have
)
