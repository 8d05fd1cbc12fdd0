// Package lint tests the source tree itself: import rules, comments, size limits and cross-compilation.
package lint
