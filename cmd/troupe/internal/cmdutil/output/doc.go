// Package output is how every command prints and fails: tables, JSON, the escaping of users' text, error codes, usage
// errors, exit statuses, and the syntax of times.
//
// Results go to the standard output, and notes, warnings and errors to the standard error. Scripts read the standard
// output, so released lines there keep their text.
package output
