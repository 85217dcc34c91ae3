// Package stablefmt formats the input of checksums and keys, on which different releases must agree.
package stablefmt

import (
	"fmt"
	"strconv"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/rangetable"
)

// Changing the version would invalidate the checksums that are stored.
var assigned = rangetable.Assigned("15.0.0")

// IsPrint is like strconv.IsPrint with a fixed version of Unicode.
func IsPrint(r rune) bool { return strconv.IsPrint(r) && unicode.Is(assigned, r) }

// Sprintf is like fmt.Sprintf for a format that quotes all texts with %q. That verb escapes the characters that the
// toolchain's version of Unicode lacks; Sprintf escapes those that a fixed version lacks.
func Sprintf(format string, args ...any) string {
	var out strings.Builder
	for _, r := range fmt.Sprintf(format, args...) {
		if unicode.Is(assigned, r) {
			out.WriteRune(r)
		} else {
			out.WriteString(strings.Trim(strconv.QuoteRuneToASCII(r), "'"))
		}
	}
	return out.String()
}
