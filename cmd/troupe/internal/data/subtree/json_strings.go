package subtree

import (
	"encoding/json"
	"fmt"
	"regexp"
	"unicode/utf8"
)

// jsonOnlyText matches what a JSON string may have, and a YAML string may not: a character as two UTF-16 escapes, an escaped
// slash, and unescaped control characters. It also matches an escaped backslash, so that a "u" after it begins nothing.
var jsonOnlyText = regexp.MustCompile(`\\u[dD][89abAB]..\\u[dD][c-fC-F]..|\\[/\\]|[\x7f-\x{9f}\x{2028}\x{2029}\x{fffe}\x{ffff}]`)

// withYAMLStrings returns JSON with strings that mean the same to a YAML parser. It leaves other text, and all line ends, alone.
func withYAMLStrings(text string) string {
	if !json.Valid([]byte(text)) {
		return text
	}
	return jsonOnlyText.ReplaceAllStringFunc(text, func(written string) string {
		var character string
		if err := json.Unmarshal([]byte(`"`+written+`"`), &character); err != nil {
			return written // the YAML parser reports it
		}
		r, _ := utf8.DecodeRuneInString(character)
		return fmt.Sprintf(`\U%08x`, r)
	})
}
