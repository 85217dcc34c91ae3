package output

import (
	"bytes"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/clipperhouse/displaywidth"
)

// Table is rows of cells, the header first.
type Table [][]string

const (
	columnGap = 2
	// minNameWidth is the width to which names are shortened before columns are dropped. An IPv4 address fits.
	minNameWidth = 18
)

func (t Table) widths() (columns []int, total int) {
	columns = make([]int, len(t[0]))
	for _, row := range t {
		for i, cell := range row {
			columns[i] = max(columns[i], displaywidth.String(cell))
		}
	}
	for _, width := range columns {
		total += width + columnGap
	}
	return columns, total - columnGap
}

// FitToWidth narrows a table to width, unless that is 0. It drops the dispensable columns in their order and shortens the
// names in the first column, but never cuts a number.
func (t Table) FitToWidth(width int, dispensable []string) Table {
	for width > 0 {
		columns, total := t.widths()
		nameWidth := width - (total - columns[0])
		if nameWidth >= min(columns[0], minNameWidth) || len(dispensable) == 0 {
			for _, row := range t {
				row[0] = displaywidth.TruncateString(row[0], max(nameWidth, 2), "…")
			}
			break
		}
		dropped := slices.Index(t[0], dispensable[0])
		for i, row := range t {
			t[i] = slices.Delete(row, dropped, dropped+1)
		}
		dispensable = dispensable[1:]
	}
	return t
}

// Write appends the table to a buffer. It pads by the widths that FitToWidth measures. go-pretty would add up code points,
// and so misalign emoji and decomposed Hangul.
func (t Table) Write(b *bytes.Buffer) {
	columns, _ := t.widths()
	for _, row := range t {
		var line strings.Builder
		for i, cell := range row {
			line.WriteString(cell + strings.Repeat(" ", columns[i]+columnGap-displaywidth.String(cell)))
		}
		b.WriteString(strings.TrimRight(line.String(), " ") + "\n")
	}
}

// Add appends a row. Each cell is formatted as by fmt.Sprint, and quoted if it is not printable.
func (t *Table) Add(cells ...any) {
	row := make([]string, len(cells))
	for i, cell := range cells {
		row[i] = QuoteIfUnprintable(fmt.Sprint(cell))
	}
	*t = append(*t, row)
}

// Print writes the table.
func (t Table) Print(w io.Writer) error {
	var b bytes.Buffer
	t.Write(&b)
	_, err := b.WriteTo(w)
	return err
}
