package main

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/clipperhouse/displaywidth"
	"golang.org/x/term"
)

// follow redraws the view on a terminal until the user quits.
func (t *topCommand) follow(ctx context.Context, screen *os.File, r topResult) (err error) {
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()
	if before, notTerminal := term.MakeRaw(int(os.Stdin.Fd())); notTerminal == nil {
		defer func() { _ = term.Restore(int(os.Stdin.Fd()), before) }() // fails if the terminal is gone
		go func() {
			awaitQuitKey(os.Stdin)
			stop()
		}()
	}
	for ctx.Err() == nil {
		view := t.render(r, terminalWidth(screen))
		if err != nil { // the ensemble may be electing a leader
			view = []byte(quoteIfUnprintable(err.Error()) + "\n")
		}
		if err := redraw(screen, view); err != nil {
			return err
		}
		select {
		case <-ctx.Done():
		case <-time.After(t.interval):
			r, err = t.collect(ctx)
		}
	}
	return nil
}

// awaitQuitKey returns when the user types q, or the input ends. A raw terminal delivers Ctrl-C as a byte, too.
func awaitQuitKey(keys io.Reader) {
	const quitKeys = "qQ\x03\x04\x1c" // with Ctrl-C, Ctrl-D and Ctrl-\
	typed := make([]byte, 64)
	for {
		n, err := keys.Read(typed)
		if err != nil || bytes.ContainsAny(typed[:n], quitKeys) {
			return
		}
	}
}

// terminalWidth returns the columns of a terminal, or 0 for any other file, or nil.
func terminalWidth(screen *os.File) int {
	width, _, err := term.GetSize(int(screen.Fd()))
	if err != nil {
		return 0
	}
	return width
}

// redraw replaces the content of a terminal by as much of a view as fits.
func redraw(screen *os.File, view []byte) error {
	const home = "\x1b[H\x1b[2J"
	lines := strings.Split(strings.TrimSuffix(string(view), "\n"), "\n")
	if width, height, err := term.GetSize(int(screen.Fd())); err == nil && height > 1 && width > 1 {
		lines = lines[:min(len(lines), height-1)]
		for i, line := range lines {
			lines[i] = displaywidth.TruncateString(line, width, "…")
		}
	}
	_, err := fmt.Fprint(screen, home, strings.Join(lines, "\r\n"), "\r\n") // a raw terminal does not add the carriage return
	return err
}

// table is rows of cells, the header first. Its first column has names, and the others have numbers.
type table [][]string

const (
	columnGap = 2
	// minNameWidth is the width to which names are shortened before columns are dropped. An IPv4 address fits.
	minNameWidth = 18
)

func (t table) widths() (columns []int, total int) {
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

// fitToWidth narrows a table to width, unless that is 0. It drops the dispensable columns in their order and shortens the
// names, but never cuts a number.
func (t table) fitToWidth(width int, dispensable []string) table {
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

func (t table) write(b *bytes.Buffer) {
	columns, _ := t.widths()
	for _, row := range t {
		var line strings.Builder
		for i, cell := range row {
			line.WriteString(cell + strings.Repeat(" ", columns[i]+columnGap-displaywidth.String(cell)))
		}
		b.WriteString(strings.TrimRight(line.String(), " ") + "\n")
	}
}
