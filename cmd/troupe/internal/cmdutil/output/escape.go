package output

import (
	"fmt"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// EscapeControls returns s in a form that is safe to show on a terminal, since data, names and errors may contain
// anything. It escapes control characters, bytes that are not valid UTF-8, and characters that change the
// direction of text.
func EscapeControls(s string) string {
	if utf8.ValidString(s) && strings.IndexFunc(s, isUnsafe) < 0 {
		return s
	}
	var b strings.Builder
	for len(s) > 0 {
		r, size := utf8.DecodeRuneInString(s)
		switch {
		case r == utf8.RuneError && size == 1:
			fmt.Fprintf(&b, `\x%02x`, s[0])
		case isUnsafe(r) && r < 0x100:
			fmt.Fprintf(&b, `\x%02x`, r)
		case isUnsafe(r):
			fmt.Fprintf(&b, `\u%04x`, r)
		default:
			b.WriteRune(r)
		}
		s = s[size:]
	}
	return b.String()
}

// EscapeJSONForTerminal returns a JSON text that is safe to show on a terminal. It escapes the same characters as EscapeControls,
// of which JSON encoders escape only some.
func EscapeJSONForTerminal(text string) string {
	if strings.IndexFunc(text, isUnsafe) < 0 {
		return text
	}
	var b strings.Builder
	for _, r := range text {
		if isUnsafe(r) {
			fmt.Fprintf(&b, `\u%04x`, r)
		} else {
			b.WriteRune(r)
		}
	}
	return b.String()
}

// isUnsafe reports whether a character controls a terminal or changes the text direction.
func isUnsafe(r rune) bool {
	switch {
	case r == '\n', r == '\t':
		return false
	case r >= 0x202a && r <= 0x202e, r >= 0x2066 && r <= 0x2069, r == 0x200e, r == 0x200f, r == 0x061c: // characters that change the direction of text
		return true
	case r == 0x2028, r == 0x2029: // line and paragraph separators
		return true
	}
	return unicode.IsControl(r)
}

// EscapeForTerminal returns a server's text in a form that is safe to show on a terminal, in one line.
func EscapeForTerminal(s string) string {
	return EscapeControls(strings.NewReplacer("\n", "; ", "\t", " ").Replace(s))
}

// QuoteIfUnprintable quotes a client-supplied string if it has characters that a terminal would interpret.
func QuoteIfUnprintable(s string) string {
	if strings.ContainsFunc(s, func(r rune) bool { return !strconv.IsPrint(r) }) {
		return strconv.Quote(s)
	}
	return s
}
