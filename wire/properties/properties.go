package properties

import (
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// Property is one key and value of a Java properties file.
type Property struct {
	Key, Value string
	Line       int // 1-based number of the property's first line
	lastLine   int // number of the property's last line
	// HasSuspectEscape says that a backslash in the value was read as an escape, but may not have been meant as
	// one, as in C:\data.
	HasSuspectEscape bool
	// HasBadEscape says that a \u is not followed by four hexadecimal digits.
	HasBadEscape bool
}

// Parse returns the properties in a text, without white space around keys and values.
func Parse(t Text) []Property {
	all := split(t.Content)
	for i := range all {
		p := &all[i]
		p.Key, p.Value = TrimSpace(p.Key), TrimSpace(p.Value)
	}
	return all
}

// TrimSpace removes the same characters as Java's String.trim.
func TrimSpace(s string) string {
	return strings.TrimFunc(s, func(r rune) bool { return r <= ' ' })
}

const whitespace = " \t\f"

// split splits text as java.util.Properties does: comments begin with # or !, a backslash at
// the end of a line joins the next one, and a key ends at the first =, : or white space that is not
// escaped.
func split(text string) []Property {
	lines := naturalLines(text)
	var out []Property
	for i := 0; i < len(lines); i++ {
		begin := i + 1
		logical, last := joinLines(lines, i)
		i = last
		if logical == "" {
			continue
		}
		key, value := splitProperty(logical)
		p := Property{Line: begin, lastLine: last + 1}
		var badKey bool
		p.Key, _, badKey = unescape(key)
		p.Value, p.HasSuspectEscape, p.HasBadEscape = unescape(value)
		p.HasBadEscape = p.HasBadEscape || badKey
		out = append(out, p)
	}
	return out
}

// naturalLines splits at \n, \r and \r\n.
func naturalLines(text string) []string {
	text = strings.ReplaceAll(text, "\r\n", "\n")
	text = strings.ReplaceAll(text, "\r", "\n")
	return strings.Split(text, "\n")
}

// joinLines returns the logical line that begins at lines[i], and the index of its last line in the
// file. For an empty line or a comment it returns "".
func joinLines(lines []string, i int) (string, int) {
	var b strings.Builder
	for ; i < len(lines); i++ {
		part := strings.TrimLeft(lines[i], whitespace)
		if b.Len() == 0 && isComment(part) {
			return "", i
		}
		if trailingBackslashes(part)%2 == 0 {
			b.WriteString(part)
			return b.String(), i
		}
		b.WriteString(part[:len(part)-1])
	}
	return b.String(), i
}

func isComment(line string) bool { return line != "" && (line[0] == '#' || line[0] == '!') }

func trailingBackslashes(s string) int { return len(s) - len(strings.TrimRight(s, `\`)) }

// splitProperty splits a logical line into key and value, without unescaping them.
func splitProperty(line string) (key, value string) {
	end := 0
	for end < len(line) && !strings.ContainsRune(whitespace+"=:", rune(line[end])) {
		if line[end] == '\\' && end+1 < len(line) {
			end++
		}
		end++
	}
	value = strings.TrimLeft(line[end:], whitespace)
	if value != "" && (value[0] == '=' || value[0] == ':') {
		value = strings.TrimLeft(value[1:], whitespace)
	}
	return line[:end], value
}

// unescape resolves the backslash escapes in s. It also reports whether a backslash was probably not meant as an
// escape, and whether a \u escape is invalid.
func unescape(s string) (out string, lossy, bad bool) {
	if !strings.Contains(s, `\`) {
		return s, false, false
	}
	var units []uint16 // UTF-16 code units, since two \u escapes can form a surrogate pair
	for i := 0; i < len(s); {
		r, size := utf8.DecodeRuneInString(s[i:])
		i += size
		if r != '\\' || i == len(s) {
			units = utf16.AppendRune(units, r)
			continue
		}
		r, size = utf8.DecodeRuneInString(s[i:])
		i += size
		switch {
		case r == 'u':
			unit, ok := hex4(s[i:])
			if !ok {
				bad = true
				continue
			}
			units = append(units, unit)
			i += 4
		default:
			plain := unescapeRune(r)
			lossy = lossy || plain != r || !strings.ContainsRune(`\ =:#!`, r)
			units = utf16.AppendRune(units, plain)
		}
	}
	return string(utf16.Decode(units)), lossy, bad
}

// unescapeRune returns the character that the escape sequence of a backslash and r denotes.
func unescapeRune(r rune) rune {
	switch r {
	case 't':
		return '\t'
	case 'n':
		return '\n'
	case 'r':
		return '\r'
	case 'f':
		return '\f'
	}
	return r
}

// hex4 parses the four hexadecimal digits with which s must begin.
func hex4(s string) (uint16, bool) {
	if len(s) < 4 {
		return 0, false
	}
	var v uint16
	for i := range 4 {
		digit := strings.IndexByte("0123456789abcdef", s[i]|0x20)
		if digit < 0 || s[i] < '0' {
			return 0, false
		}
		v = v<<4 | uint16(digit)
	}
	return v, true
}
