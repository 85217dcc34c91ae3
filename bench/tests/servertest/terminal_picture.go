package servertest

import (
	"fmt"
	"html"
	"strings"
)

// TerminalPicture returns an SVG picture of a terminal that shows the given lines.
func TerminalPicture(width int, lines []string) string {
	const size, height, edge = 16, 24, 20
	var b strings.Builder
	fmt.Fprintf(&b, `<svg xmlns="http://www.w3.org/2000/svg" width="%d" height="%d"><rect width="100%%" height="100%%" rx="8" fill="#121717"/>`+
		`<g font-family="ui-monospace,Menlo,Consolas,monospace" font-size="%d" fill="#e4ebeb">`+"\n", width*size*6/10+2*edge, height*len(lines)+2*edge, size)
	for i, line := range lines {
		if line != "" {
			fmt.Fprintf(&b, "<text x=\"%d\" y=\"%d\">%s</text>\n", edge, edge+height*i+size, strings.ReplaceAll(html.EscapeString(line), "  ", "\u00a0\u00a0"))
		}
	}
	return b.String() + "</g></svg>\n"
}
