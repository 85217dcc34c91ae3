package properties

import (
	"fmt"
	"strings"
)

const maxShownChars = 60 // maximum number of characters of a value that a message shows

// TruncateAndEscape shortens and escapes a value for one line of a message.
func TruncateAndEscape(value string) string {
	r := []rune(value)
	if len(r) > maxShownChars {
		value = string(r[:maxShownChars]) + "..."
	}
	quoted := fmt.Sprintf("%q", value)
	if quoted == `"`+value+`"` && value != "" && !strings.ContainsAny(value, " \"") {
		return value
	}
	return quoted
}
