// Package evidence tests the log evidence of tempering and smc, and its standard error, on targets with exact answers.
package evidence
