package manual

import (
	"path"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"
)

// printer turns Markdown into plain text.
type printer struct {
	width     int
	out       strings.Builder
	paragraph []string // the source lines of the current paragraph
	indent    string   // indentation of the current paragraph, if it is nested in a list item
	head      []string // the column names of the current table
	code      bool     // inside a fenced code block
}

var (
	link     = regexp.MustCompile(`\[([^\]]+)\]\(([^)]+)\)`)
	emphasis = regexp.MustCompile(`\*\*([^*]+)\*\*`)
	rule     = regexp.MustCompile(`^\|[-:| ]+\|$`)
)

// explains is the header of a table's description column. On a terminal, its cells are printed without a label.
const explains = "what it does"

// hidden reports whether a line is an image or a comment, which a terminal does not show.
func hidden(line string) bool {
	return strings.HasPrefix(line, "![") || strings.HasPrefix(line, "<!--")
}

func (p *printer) line(source string) {
	s := strings.TrimLeft(source, " ")
	if strings.HasPrefix(s, "```") {
		p.flush()
		p.code = !p.code
		return
	}
	switch {
	case p.code:
		p.out.WriteString("    " + source + "\n")
	case strings.HasPrefix(s, "|"):
		p.row(s)
	case hidden(s):
	case s == "":
		p.flush()
		p.head = nil
		p.out.WriteString("\n")
	case strings.HasPrefix(s, "#"):
		p.flush()
		title := strings.TrimLeft(s, "# ")
		p.out.WriteString(strings.ToUpper(title) + "\n")
	case listMarker.MatchString(s), p.paragraph == nil:
		p.flush()
		p.paragraph, p.indent = []string{s}, source[:len(source)-len(s)]
	default:
		p.paragraph = append(p.paragraph, strings.TrimSpace(s))
	}
}

// flush writes the current paragraph. A list item gets a hanging indent.
func (p *printer) flush() {
	if len(p.paragraph) == 0 {
		return
	}
	text := inline(strings.Join(p.paragraph, " "))
	p.wrap(text, p.indent, p.indent+strings.Repeat(" ", len(listMarker.FindString(text))))
	p.paragraph = nil
}

// cells splits a table row.
func cells(row string) (all []string) {
	for c := range strings.SplitSeq(strings.Trim(strings.ReplaceAll(row, `\|`, "\x00"), "|"), "|") {
		all = append(all, strings.TrimSpace(strings.ReplaceAll(c, "\x00", "|")))
	}
	return all
}

// row writes the first cell of a table row, and the other cells below it. If there are several, each is labeled with its column's name.
func (p *printer) row(s string) {
	p.flush()
	if rule.MatchString(s) {
		return
	}
	cells := cells(inline(s))
	if p.head == nil {
		p.head = cells
		return
	}
	p.wrap(cells[0], "  ", "  ")
	for i, c := range cells[1:] {
		if c == "" {
			continue
		}
		if len(cells) > 2 && i+1 < len(p.head) && p.head[i+1] != "" && p.head[i+1] != explains {
			c = p.head[i+1] + ": " + c
		}
		p.wrap(c, "      ", "      ")
	}
}

// wrap writes a text within the width, with one indent for the first line and another for the rest.
func (p *printer) wrap(text, first, others string) {
	line, used := first, utf8.RuneCountInString(first)
	begun := false
	for _, word := range strings.Fields(text) {
		n := utf8.RuneCountInString(word)
		if begun && used+1+n > p.width {
			p.out.WriteString(line + "\n")
			line, used, begun = others, utf8.RuneCountInString(others), false
		}
		if begun {
			line, used = line+" ", used+1
		}
		line, used, begun = line+word, used+n, true
	}
	p.out.WriteString(line + "\n")
}

// inline removes Markdown's inline markup. A link to another page becomes the command that shows the page.
func inline(s string) string {
	s = link.ReplaceAllStringFunc(s, func(l string) string {
		m := link.FindStringSubmatch(l)
		page, _, _ := strings.Cut(m[2], "#")
		if name, ok := strings.CutSuffix(path.Base(page), ".md"); ok && slices.ContainsFunc(Pages, func(p Page) bool { return p.Name == name }) {
			return m[1] + " (troupe help " + name + ")"
		}
		return m[1]
	})
	s = emphasis.ReplaceAllString(s, "$1")
	return strings.ReplaceAll(s, "`", "")
}
