package report

import (
	"fmt"
	"io"
	"strings"
)

// Document is the content of a report. WriteMarkdown writes it for a file or a pipe, and Terminal.WriteReport for a person.
type Document struct{ blocks []block }

type blockKind int

const (
	lineBlock blockKind = iota
	itemBlock
	preformattedBlock
	tableBlock
)

type block struct {
	kind           blockKind
	text           string
	headings       []string
	rows           [][]string
	isMarkdownOnly bool
}

// Line adds a line of text.
func (d *Document) Line(text string) { d.blocks = append(d.blocks, block{kind: lineBlock, text: text}) }

// EmptyLine sets off what follows.
func (d *Document) EmptyLine() { d.Line("") }

// Paragraph adds a text, and an empty line.
func (d *Document) Paragraph(text string) {
	d.Line(text)
	d.EmptyLine()
}

// Paragraphf is Paragraph with a format.
func (d *Document) Paragraphf(format string, args ...any) { d.Paragraph(fmt.Sprintf(format, args...)) }

// List adds the items of a list. Only Markdown keeps their line breaks.
func (d *Document) List(items ...string) {
	for _, text := range items {
		d.blocks = append(d.blocks, block{kind: itemBlock, text: text})
	}
}

// Preformatted adds whole lines that are never wrapped, and an empty line.
func (d *Document) Preformatted(lines string) {
	d.blocks = append(d.blocks, block{kind: preformattedBlock, text: lines})
	d.EmptyLine()
}

// Header begins a table.
func (d *Document) Header(headings ...string) {
	d.blocks = append(d.blocks, block{kind: tableBlock, headings: headings})
}

// Row adds a row to the table that Header has just begun.
func (d *Document) Row(cells ...string) {
	last := &d.blocks[len(d.blocks)-1]
	last.rows = append(last.rows, cells)
}

// Rowf is Row with a format, in which " | " separates the cells.
func (d *Document) Rowf(format string, args ...any) {
	const separator = "\x00" // an argument may contain " | "
	d.Row(strings.Split(fmt.Sprintf(strings.ReplaceAll(format, " | ", separator), args...), separator)...)
}

// Table adds a whole table, and an empty line.
func (d *Document) Table(headings []string, rows [][]string) {
	d.blocks = append(d.blocks, block{kind: tableBlock, headings: headings, rows: rows})
	d.EmptyLine()
}

// MarkdownOnly calls add, and keeps what it adds off a terminal.
func (d *Document) MarkdownOnly(add func(*Document)) {
	first := len(d.blocks)
	add(d)
	for i := first; i < len(d.blocks); i++ {
		d.blocks[i].isMarkdownOnly = true
	}
}

// Markdown returns the whole document.
func (d *Document) Markdown() string {
	var out strings.Builder
	writeRow := func(cells []string) { out.WriteString("| " + strings.Join(cells, " | ") + " |\n") }
	for _, b := range d.blocks {
		switch b.kind {
		case lineBlock:
			out.WriteString(b.text + "\n")
		case itemBlock:
			out.WriteString("- " + strings.ReplaceAll(b.text, "\n", "\n  ") + "\n")
		case preformattedBlock:
			out.WriteString("```\n" + b.text + "```\n")
		case tableBlock:
			writeRow(b.headings)
			out.WriteString("|" + strings.Repeat("---|", len(b.headings)) + "\n")
			for _, cells := range b.rows {
				writeRow(cells)
			}
		}
	}
	return out.String()
}

// WriteMarkdown writes the whole document.
func (d *Document) WriteMarkdown(w io.Writer) error {
	if _, err := io.WriteString(w, d.Markdown()); err != nil {
		return fmt.Errorf("write tables: %w", err)
	}
	return nil
}
