//go:build integration

package cli

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/clipperhouse/displaywidth"
	"golang.org/x/sys/unix"
	"golang.org/x/term"

	"troupe/actors/actortest/wait"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/wire"
)

// screen emulates a terminal. It has rows of cells, of which a wide character takes two, and a
// cursor.
type screen struct {
	width       int
	rows        [][]string
	row, column int
}

func (s *screen) at(row int) []string {
	for len(s.rows) <= row {
		s.rows = append(s.rows, slices.Repeat([]string{" "}, s.width))
	}
	return s.rows[row]
}

func (s *screen) write(text string) {
	for text != "" {
		var n int
		switch {
		case text[0] == '\r':
			s.column, text = 0, text[1:]
		case text[0] == '\n':
			s.row, text = s.row+1, text[1:]
		case strings.HasPrefix(text, "\x1b[J"):
			clear(s.at(s.row)[min(s.column, s.width):])
			s.rows, text = s.rows[:s.row+1], text[3:]
		case strings.HasPrefix(text, bracketedPasteOn), strings.HasPrefix(text, bracketedPasteOff):
			text = text[len(bracketedPasteOn):]
		case text[0] == '\x1b':
			if _, err := fmt.Sscanf(text, "\x1b[%dA", &n); err != nil {
				panic(fmt.Sprintf("unknown sequence: %q", text))
			}
			s.row, text = s.row-n, text[strings.IndexByte(text, 'A')+1:]
		default:
			text = text[s.put(text):]
		}
	}
}

// put shows the first character of text, and returns its length in bytes.
func (s *screen) put(text string) int {
	all := displaywidth.StringGraphemes(text)
	all.Next()
	if s.column+all.Width() > s.width {
		s.row, s.column = s.row+1, 0
	}
	s.at(s.row)[s.column] = all.Value()
	for i := 1; i < all.Width(); i++ {
		s.at(s.row)[s.column+i] = ""
	}
	s.column += all.Width()
	return len(all.Value())
}

// String returns the text on the screen, with "|" marking the cursor.
func (s *screen) String() string {
	var b strings.Builder
	s.at(s.row)
	for i := range s.rows {
		row := slices.Clone(s.at(i))
		if i == s.row && s.column < s.width {
			row[s.column] = "|" + row[s.column]
		}
		b.WriteString(strings.TrimRight(strings.Join(row, ""), " ") + "\n")
	}
	return b.String()
}

// shows waits until the emulated screen shows the wanted text.
func (p *pty) shows(width int, want string) {
	p.t.Helper()
	wait.NoError(p.t, func() error {
		s := screen{width: width}
		p.mu.Lock()
		s.write(p.seen)
		p.mu.Unlock()
		if got := s.String(); got != want {
			return fmt.Errorf("the screen shows\n%s, want\n%s", got, want)
		}
		return nil
	})
}

// The test edits a line that wraps over two rows, and has wide characters and characters of several code points.
func TestTerminal_CursorTracksWideCharacters(t *testing.T) {
	const width = 10
	p := openPty(t)
	if err := unix.IoctlSetWinsize(int(p.device.Fd()), unix.TIOCSWINSZ, &unix.Winsize{Row: 9, Col: width}); err != nil {
		t.Fatal(err)
	}
	edited := &terminal{in: p.device, out: p.device, history: &historyFile{}}
	var line string
	done := make(chan error, 1)
	go func() {
		var err error
		line, err = edited.readLine(func() string { return "> " })
		done <- err
	}()
	for _, step := range []struct{ keys, want string }{
		{"한국어 ab", "> 한국어 a\nb|\n"},
		{"\x1b[D", "> 한국어 a\n|b\n"},
		{"\x1b[D\x1b[D", "> 한국어| a\nb\n"},
		{"\x1b[D", "> 한국|어 a\nb\n"},
		{"x", "> 한국x|어\nab\n"},
		{"\x7f\x7f", "> 한|어 ab\n"},
		{"e\u0301👩‍👩‍👧\u1112\u1161\u11ab", "> 한e\u0301👩‍👩‍👧\u1112\u1161\u11ab|\n어 ab\n"},
		{"\x1b[D\x1b[D", "> 한e\u0301|👩‍👩‍👧\u1112\u1161\u11ab\n어 ab\n"},
		{"\x1b[3~", "> 한e\u0301|\u1112\u1161\u11ab어\nab\n"},
		{"\x1b[D\x04", "> 한|\u1112\u1161\u11ab어 a\nb\n"},
		{"\x01", "> |한\u1112\u1161\u11ab어 a\nb\n"},
		{"\x0b", "> |\n"},
		{"x\u202ey", "> x\\u202ey\n|\n"},
		{"\x15끝", "> 끝|\n"},
	} {
		p.typed(step.keys)
		p.shows(width, step.want)
	}
	p.typed("\r")
	if err := <-done; err != nil || line != "끝" {
		t.Errorf("readLine = %q, %v; want 끝", line, err)
	}
}

// A watch event arrives after the user has pressed Enter, while the terminal is still in raw mode.
func TestTerminal_WatchEventAfterEnterIsPrintedAtLineStart(t *testing.T) {
	p := openPty(t)
	if _, err := term.MakeRaw(int(p.device.Fd())); err != nil {
		t.Fatal(err)
	}
	behind := &terminal{in: p.device, out: p.device, raw: true}
	if _, err := behind.Write([]byte("the event\nand its path\n")); err != nil {
		t.Fatal(err)
	}
	p.shows(20, "the event\nand its path\n|\n")
}

func TestDecodeKey_WaitsForIncompleteSequences(t *testing.T) {
	for _, whole := range []string{"\x1b[A", "\x1b[1;5D", "\x1bOH", "한", "😀", "\x1b\x7f"} {
		for n := range len(whole) {
			if text, k, used := decodeKey([]byte(whole[:n])); used != 0 {
				t.Errorf("decodeKey of %q = %q, %v after only %d bytes; want it to wait for more", whole, text, k, n)
			}
		}
		if text, k, used := decodeKey([]byte(whole + "x")); used < len(whole) || text == "" && k == keyNone {
			t.Errorf("decodeKey of %q = %q, %v, using %d bytes; want the whole sequence decoded", whole, text, k, used)
		}
	}
	if text, _, n := decodeKey([]byte("a\xffb\x01")); text != "ab" || n != 3 {
		t.Errorf("decodeKey = %q, %d bytes; want \"ab\", 3", text, n)
	}
}

// In this test stderr is a terminal and stdout is a file, so only stderr must be escaped.
func TestPrinter_EscapesOnlyOnATerminal(t *testing.T) {
	p := openPty(t)
	var out bytes.Buffer
	printer := newPrinter(&out, p.device)
	printer.text(hostile + "\n")
	printer.printError(zkCliError(wire.NoNode, "/"+hostile).Error())
	if err := printer.flush(); err != nil || out.String() != hostile+"\n" {
		t.Errorf("printed %q, error %v; want the text unescaped", out.String(), err)
	}
	p.expect(output.EscapeControls("Node does not exist: /" + hostile))
}
