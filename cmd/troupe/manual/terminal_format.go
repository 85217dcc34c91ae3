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
	width       int
	out         strings.Builder
	paragraph   []string // the source lines of the current paragraph
	indent      string   // indentation of the current paragraph, if it is nested in a list item
	columnNames []string // the column names of the current table
	inCodeBlock bool     // inside a fenced code block
}

var (
	linkPattern      = regexp.MustCompile(`\[([^\]]+)\]\(([^)]+)\)`)
	emphasisPattern  = regexp.MustCompile(`\*\*([^*]+)\*\*`)
	tableRulePattern = regexp.MustCompile(`^\|[-:| ]+\|$`)
)

// descriptionHeader is the header of a table's description column. On a terminal, its cells are printed without a label.
const descriptionHeader = "what it does"

// isHiddenLine reports whether a line is an image or a comment, which a terminal does not show.
func isHiddenLine(line string) bool {
	return strings.HasPrefix(line, "![") || strings.HasPrefix(line, "<!--")
}

func (p *printer) line(source string) {
	s := strings.TrimLeft(source, " ")
	if strings.HasPrefix(s, "```") {
		p.flush()
		p.inCodeBlock = !p.inCodeBlock
		return
	}
	switch {
	case p.inCodeBlock:
		p.out.WriteString("    " + source + "\n")
	case strings.HasPrefix(s, "|"):
		p.row(s)
	case isHiddenLine(s):
	case s == "":
		p.flush()
		p.columnNames = nil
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
	text := stripInlineMarkup(strings.Join(p.paragraph, " "))
	p.wrap(text, p.indent, p.indent+strings.Repeat(" ", len(listMarker.FindString(text))))
	p.paragraph = nil
}

// splitCells splits a table row.
func splitCells(row string) (all []string) {
	for c := range strings.SplitSeq(strings.Trim(strings.ReplaceAll(row, `\|`, "\x00"), "|"), "|") {
		all = append(all, strings.TrimSpace(strings.ReplaceAll(c, "\x00", "|")))
	}
	return all
}

// row writes the first cell of a table row, and the other cells below it. If there are several, each is labeled with its column's name.
func (p *printer) row(s string) {
	p.flush()
	if tableRulePattern.MatchString(s) {
		return
	}
	cells := splitCells(stripInlineMarkup(s))
	if p.columnNames == nil {
		p.columnNames = cells
		return
	}
	p.wrap(cells[0], "  ", "  ")
	for i, c := range cells[1:] {
		if c == "" {
			continue
		}
		if len(cells) > 2 && i+1 < len(p.columnNames) && p.columnNames[i+1] != "" && p.columnNames[i+1] != descriptionHeader {
			c = p.columnNames[i+1] + ": " + c
		}
		p.wrap(c, "      ", "      ")
	}
}

// wrap writes a text within the width, with one indent for the first line and another for the rest.
func (p *printer) wrap(text, first, others string) {
	line, used := first, utf8.RuneCountInString(first)
	begun := false
	for word := range strings.FieldsSeq(text) {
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

// stripInlineMarkup removes Markdown's inline markup. A link to another page becomes the command that shows the page.
func stripInlineMarkup(s string) string {
	s = linkPattern.ReplaceAllStringFunc(s, func(l string) string {
		m := linkPattern.FindStringSubmatch(l)
		page, _, _ := strings.Cut(m[2], "#")
		if name, ok := strings.CutSuffix(path.Base(page), ".md"); ok && slices.ContainsFunc(Pages, func(p Page) bool { return p.Name == name }) {
			return m[1] + " (troupe help " + name + ")"
		}
		return m[1]
	})
	s = emphasisPattern.ReplaceAllString(s, "$1")
	return strings.ReplaceAll(s, "`", "")
}
