package cli

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"sync"

	"troupe/cmd/troupe/internal/cmdutil/output"
)

// printer prints the shell's output. It is safe for concurrent use, and never interleaves lines of command output and
// watch events.
type printer struct {
	mu         sync.Mutex
	out        *bufio.Writer
	printError func(string)        // prints an error or a warning
	escape     func(string) string // escapes text if out is a terminal
	isTerminal bool                // out is a terminal
	err        error               // the first failure to write
}

// newPrinter returns a printer that writes results to out, and errors to errs.
func newPrinter(out, errs io.Writer) *printer {
	_, shell := out.(*terminal)
	p := &printer{out: bufio.NewWriter(out), escape: escaperFor(out), isTerminal: shell || isTerminal(out)}
	clean := escaperFor(errs)
	p.printError = func(s string) {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.recordError(p.out.Flush()) // keeps the order if out and errs are the same file
		_, err := fmt.Fprintln(errs, clean(s))
		p.recordError(err)
	}
	return p
}

// escaperFor returns a function that escapes control characters if w is a terminal, and otherwise returns its text
// unchanged.
func escaperFor(w io.Writer) func(string) string {
	if _, shell := w.(*terminal); shell || isTerminal(w) {
		return output.EscapeControls
	}
	return func(s string) string { return s }
}

// formatNames prepares a list of names for printing. On a terminal, lookalikes are disambiguated.
func (p *printer) formatNames(all []string) []string {
	if !p.isTerminal {
		return all
	}
	return disambiguate(all)
}

// recordError remembers the first error.
func (p *printer) recordError(err error) {
	if p.err == nil {
		p.err = err
	}
}

// text prints s. In the interactive shell, s must consist of whole lines.
func (p *printer) text(s string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	_, err := p.out.WriteString(p.escape(s))
	p.recordError(err)
}

// printJSON prints v as one line of JSON that is safe to show on a terminal.
func (p *printer) printJSON(v any) error {
	b, err := json.Marshal(v)
	if err != nil {
		return fmt.Errorf("print result: %w", err)
	}
	p.text(output.EscapeJSONForTerminal(string(b)) + "\n")
	return p.flush()
}

// flush writes buffered output. It returns the first error of any output so far.
func (p *printer) flush() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.recordError(p.out.Flush())
	return p.err
}
