package manual

import (
	"regexp"
	"slices"
	"strings"
)

// ErrorsPage is the name of the page that explains the errors of the client libraries.
const ErrorsPage = "errors"

// ClientError is a row of ErrorsPage.
type ClientError struct {
	Name        string
	Explanation string // in Markdown
}

var quotedName = regexp.MustCompile("`([^`]+)`")

// FindError returns the error that a text names, such as a line of a stack trace. Of several, it returns the first, because
// a path may follow; and of those that begin at the same word, the longest.
func FindError(text string) (e ClientError, found bool) {
	words := wordPattern.FindAllString(strings.ToLower(text), -1)
	page := Pages[slices.IndexFunc(Pages, func(p Page) bool { return p.Name == ErrorsPage })]
	first, longest := len(words), 0
	for line := range strings.Lines(page.Text()) {
		if !strings.HasPrefix(line, "| `") {
			continue
		}
		cells := splitCells(strings.TrimSpace(line))
		for _, span := range quotedName.FindAllStringSubmatch(cells[0]+cells[1], -1) {
			name := wordPattern.FindAllString(strings.ToLower(span[1]), -1)
			if at := indexOfName(words, name); at >= 0 && (at < first || at == first && len(name) > longest) {
				first, longest = at, len(name)
				e, found = ClientError{Name: strings.Trim(cells[0], "`"), Explanation: cells[2]}, true
			}
		}
	}
	return e, found
}

// indexOfName returns where a name occurs among words, or -1. A single word also occurs as each library spells it.
func indexOfName(words, name []string) int {
	if len(name) == 1 {
		n := name[0]
		spellings := []string{n, n + "exception", n + "error", "err" + n}
		return slices.IndexFunc(words, func(word string) bool { return slices.Contains(spellings, word) })
	}
	for i := 0; i+len(name) <= len(words); i++ {
		if slices.Equal(words[i:i+len(name)], name) {
			return i
		}
	}
	return -1
}
