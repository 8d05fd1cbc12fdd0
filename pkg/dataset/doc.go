// Package dataset binds tabular data to the fields of a model. It encodes categorical columns, handles missing values,
// standardises numbers, parses dates, and applies the same encoding to new rows for predictions.
package dataset
