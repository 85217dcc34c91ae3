package report

import (
	"regexp"
	"slices"
	"strings"

	"github.com/clipperhouse/displaywidth"
	pretty "github.com/jedib0t/go-pretty/v6/table"
	"github.com/jedib0t/go-pretty/v6/text"
)

const (
	columnGap = "  "
	// wrappedTextWidth is the width of a column of long texts in a table that does not fit otherwise.
	wrappedTextWidth = 28
)

// wrapping says what may take several lines. A table gets the least with which it fits.
type wrapping int

const (
	wrapNothing wrapping = iota
	wrapHeadings
	wrapCells
)

type column struct {
	heading string
	cells   []string
}

var (
	emptyCell  = regexp.MustCompile(`^[-/ ]*$`)
	numberCell = regexp.MustCompile(`^[-+\d.,/% ]*(` + spreadPattern + `)?$`)
)

func (c column) hasOnly(pattern *regexp.Regexp) bool {
	return !slices.ContainsFunc(c.cells, func(cell string) bool { return !pattern.MatchString(cell) })
}

func (c column) width(w wrapping) int {
	heading := []string{c.heading}
	if w >= wrapHeadings {
		heading = wrap(c.heading, 0)
	}
	width := widest(heading)
	for _, cell := range c.cells {
		lines := []string{cell}
		if w == wrapCells {
			lines = wrap(cell, wrappedTextWidth)
		}
		if w == wrapCells && isSpread(cell) {
			lines = wrap(cell, 0)
		}
		width = max(width, widest(lines))
	}
	return width
}

func isSpread(cell string) bool { return strings.HasSuffix(cell, ")") && numberCell.MatchString(cell) }

func widest(lines []string) (width int) {
	for _, line := range lines {
		width = max(width, displaywidth.String(line))
	}
	return width
}

type table []column

// newTable returns the columns that are not empty. In a pair of headings such as "p99: Troupe" and
// "Apache", the second takes over the metric's name if the first column is left out.
func newTable(headings []string, rows [][]string) (t table) {
	prefix := ""
	for i, heading := range headings {
		c := column{heading: prefix + heading, cells: make([]string, len(rows))}
		prefix = ""
		for row, cells := range rows {
			if i < len(cells) {
				c.cells[row] = cells[i]
			}
		}
		if !c.hasOnly(emptyCell) {
			t = append(t, c)
		} else if metric, _, isPair := strings.Cut(heading, ": "); isPair {
			prefix = metric + ": "
		}
	}
	return t
}

func (t table) width(w wrapping) int {
	total := -len(columnGap)
	for _, c := range t {
		total += len(columnGap) + c.width(w)
	}
	return total
}

// keyColumns returns how many of the first columns it takes to tell the rows apart.
func (t table) keyColumns() int {
	keys := make([]string, len(t[0].cells))
	for i, c := range t {
		for row, cell := range c.cells {
			keys[row] += "|" + cell
		}
		if len(slices.Compact(slices.Sorted(slices.Values(keys)))) == len(keys) {
			return i + 1
		}
	}
	return 1
}

// write cuts nothing off: the columns that do not fit follow in another table, with the same key columns.
func (t table) write(b *strings.Builder, width int) {
	if len(t) == 0 {
		return
	}
	keys := t.keyColumns()
	n := len(t)
	for n > keys+1 && (t[:n].width(wrapCells) > width || t.belongsToPrevious(n)) {
		n--
	}
	w := wrapNothing
	for w < wrapCells && t[:n].width(w) > width {
		w++
	}
	t[:n].writeAligned(b, w)
	if n < len(t) {
		b.WriteByte('\n')
		slices.Concat(t[:keys], t[n:]).write(b, width)
	}
}

// belongsToPrevious reports whether a column repeats a heading, as the last does in "ops/s, measured, p99, measured".
func (t table) belongsToPrevious(i int) bool {
	return i < len(t) && slices.ContainsFunc(t[:i], func(c column) bool { return c.heading == t[i].heading })
}

func (t table) writeAligned(b *strings.Builder, w wrapping) {
	rows := make([]pretty.Row, 2+len(t[0].cells))
	configs := make([]pretty.ColumnConfig, len(t))
	for n, c := range t {
		configs[n].Number = n + 1
		if c.hasOnly(numberCell) {
			configs[n].Align = text.AlignRight
		}
		width := c.width(w)
		for i, cell := range slices.Concat([]string{c.heading, strings.Repeat("─", width)}, c.cells) {
			lines := wrap(cell, width)
			if w == wrapCells && isSpread(cell) { // also a short one, so that the medians are aligned
				lines = wrap(cell, 0)
			}
			rows[i] = append(rows[i], strings.Join(lines, "\n"))
		}
	}
	out := pretty.NewWriter()
	out.SetStyle(pretty.Style{Box: pretty.BoxStyle{PaddingRight: columnGap}})
	out.SetColumnConfigs(configs)
	out.SuppressTrailingSpaces()
	out.SetOutputMirror(b)
	out.AppendRows(rows)
	out.Render()
}
