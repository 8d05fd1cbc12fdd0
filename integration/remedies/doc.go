// Package remedies tests that following the advice of a summary fixes the problem, and that all advice has such a test.
package remedies
