package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"

	"troupe/cmd/troupe/internal/cmdutil/output"
)

// runTerminal runs the shell on a terminal.
func runTerminal(ctx context.Context, s shellOptions, in, out *os.File) error {
	history, err := openHistory()
	if err != nil {
		fmt.Fprintf(out, "No history is kept: %s\n", output.EscapeControls(err.Error()))
	}
	t := &terminal{in: in, out: out, history: history}
	p := newPrinter(t, t)
	sh := newShell(s, p, true)
	sh.onState = t.redraw
	t.complete = func(l line) line { return sh.complete(ctx, l) }
	p.text("Connecting to " + s.server +
		"\nWelcome! help lists the commands, and help create explains one. Tab completes commands and paths, Ctrl-R searches the history.\n")
	if err := sh.openFirstSession(ctx); err != nil {
		return errors.Join(p.flush(), err)
	}
	err = sh.runInteractive(ctx, t)
	sh.printEvents.Store(false)
	sh.warnUnclosed(sh.disconnect(context.WithoutCancel(ctx)))
	return err
}

// runInteractive reads and executes lines until quit or Ctrl-D.
func (s *shell) runInteractive(ctx context.Context, t *terminal) error {
	for !s.quit {
		if err := s.out.flush(); err != nil {
			return err
		}
		line, err := t.readLine(s.prompt())
		if errors.Is(err, io.EOF) {
			s.out.text("\n")
			return s.out.flush()
		}
		if err != nil {
			return fmt.Errorf("cannot read from the terminal: %w", err)
		}
		if err := s.executeCancelable(ctx, line); err != nil && !errors.Is(err, output.ErrFailed) {
			return err
		}
	}
	return nil
}

// executeCancelable executes a line, which Ctrl-C cancels.
func (s *shell) executeCancelable(ctx context.Context, line string) error {
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt)
	defer stop()
	return s.executeLine(ctx, line)
}
