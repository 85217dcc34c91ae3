package cli

import (
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"unicode"
	"unicode/utf8"
)

// escapeControls returns s in a form that is safe to show on a terminal, since data, names and errors may contain
// anything. It escapes control characters, bytes that are not valid UTF-8, and characters that change the
// direction of text.
func escapeControls(s string) string {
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

// EscapeJSONForTerminal returns a JSON text that is safe to show on a terminal. It escapes the same characters as plain,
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

// PrintJSON prints a value as one line of JSON, escaped by EscapeJSONForTerminal.
func PrintJSON(w io.Writer, v any) error {
	b, err := json.Marshal(v)
	if err != nil {
		return fmt.Errorf("print result: %w", err)
	}
	_, err = io.WriteString(w, EscapeJSONForTerminal(string(b))+"\n")
	return err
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
	return escapeControls(strings.NewReplacer("\n", "; ", "\t", " ").Replace(s))
}
