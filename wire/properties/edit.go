package properties

import (
	"slices"
	"strings"
)

// Edit replaces each property for which the callback returns true by the lines that it returns. It keeps the bytes of all
// other lines, whatever their encoding.
func Edit(content string, replace func(Property) ([]string, bool)) string {
	lines := naturalLines(content)
	for _, p := range slices.Backward(Parse(Text{Content: content})) {
		if with, ok := replace(p); ok {
			lines = slices.Replace(lines, p.Line-1, min(p.lastLine, len(lines)), with...)
		}
	}
	return strings.Join(lines, "\n")
}

// FormatLine returns the line that Parse reads as this key and value.
func FormatLine(key, value string) string {
	always := strings.NewReplacer(`\`, `\\`, "\n", `\n`, "\r", `\r`, "\t", `\t`, "\f", `\f`)
	inKey := strings.NewReplacer("=", `\=`, ":", `\:`, " ", `\ `)
	return inKey.Replace(always.Replace(key)) + "=" + always.Replace(value)
}
