package output

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/clipperhouse/displaywidth"
	"github.com/spf13/cobra"
	"golang.org/x/term"
)

// LiveView prints a result once, or keeps it up to date on a terminal.
type LiveView[R any] struct {
	Collect func(context.Context) (R, error)
	Render  func(result R, width int) []byte

	interval     time.Duration
	once, asJSON bool
}

// Bind adds the flags of the view to a command.
func (v *LiveView[R]) Bind(cmd *cobra.Command) {
	cmd.Flags().DurationVar(&v.interval, "interval", 2*time.Second, "the refresh interval on a terminal")
	cmd.Flags().BoolVar(&v.once, "once", false, "print once and exit, even on a terminal")
	cmd.Flags().BoolVar(&v.asJSON, "json", false, "print once, as JSON")
}

// Check returns a usage error if a flag is invalid.
func (v *LiveView[R]) Check() error {
	if v.interval < time.Second {
		return Usagef("--interval is %v; want at least 1s, because servers update their rates once per second", v.interval)
	}
	return nil
}

// Show prints the view.
func (v *LiveView[R]) Show(ctx context.Context, out io.Writer) error {
	r, err := v.Collect(ctx)
	screen, _ := out.(*os.File)
	switch {
	case err != nil:
		return err
	case v.asJSON:
		return PrintJSON(out, r)
	case v.once || screen == nil || !term.IsTerminal(int(screen.Fd())):
		_, err = out.Write(v.Render(r, terminalWidth(screen)))
		return err
	}
	return v.follow(ctx, screen, r)
}

// follow redraws the view on a terminal until the user quits.
func (v *LiveView[R]) follow(ctx context.Context, screen *os.File, r R) (err error) {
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
		view := v.Render(r, terminalWidth(screen))
		if err != nil { // the ensemble may be electing a leader
			view = []byte(QuoteIfUnprintable(err.Error()) + "\n")
		}
		if err := redraw(screen, view); err != nil {
			return err
		}
		select {
		case <-ctx.Done():
		case <-time.After(v.interval):
			r, err = v.Collect(ctx)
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
