package cli

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"

	"github.com/clipperhouse/displaywidth"
	"golang.org/x/term"

	"troupe/cmd/troupe/internal/cmdutil/output"
)

// terminal is a line editor on a terminal. Text that is written to it while the user edits a line appears above that
// line.
//
// To position the cursor, the editor draws the whole line, and then draws it again up to the cursor. So it needs
// character widths only to find the row in which a long line ends, never to find a column.
type terminal struct {
	in, out     *os.File
	history     *historyFile
	complete    func(line) line
	pendingKeys []byte // keys that were read, but not handled yet
	pasting     bool   // the keys are part of a paste, which may span several lines

	mu            sync.Mutex
	raw           bool // raw mode: a newline does not return to column 0
	editing       bool
	prompt        func() string
	line          line
	unsubmitted   line // the line before the user went back in the history
	search        historySearch
	historyIndex  int // which line of the history is shown; 1 is the newest, 0 is none
	row           int // row of the cursor; 0 is where the prompt begins
	width, height int
}

// errInterrupted means that Ctrl-C was pressed.
var errInterrupted = errors.New("interrupted")

// readLine lets the user edit a line, and returns it. The error is io.EOF after Ctrl-D. The
// terminal is in raw mode only during the call.
func (t *terminal) readLine(prompt func() string) (string, error) {
	t.mu.Lock()
	old, err := term.MakeRaw(int(t.in.Fd()))
	t.raw = err == nil
	t.mu.Unlock()
	if err != nil {
		return "", fmt.Errorf("cannot set up the terminal: %w", err)
	}
	stop := onResize(t.resize)
	t.beginLine(prompt)
	text, err := t.edit()
	for errors.Is(err, errInterrupted) {
		t.beginLine(prompt)
		text, err = t.edit()
	}
	stop()
	t.mu.Lock()
	defer t.mu.Unlock()
	t.raw = false
	return text, errors.Join(err, term.Restore(int(t.in.Fd()), old))
}

// beginLine starts editing a new, empty line.
func (t *terminal) beginLine(prompt func() string) {
	t.mu.Lock()
	t.editing, t.prompt = true, prompt
	t.line, t.unsubmitted, t.historyIndex, t.row = line{}, line{}, 0, 0
	t.search = historySearch{}
	_, _ = t.out.WriteString(bracketedPasteOn) // if the terminal is gone, reading from it fails, too
	t.mu.Unlock()
	t.resize()
}

// edit handles keys until one ends the line.
func (t *terminal) edit() (string, error) {
	buf := make([]byte, 4096)
	for {
		for {
			text, k, n := decodeKey(t.pendingKeys)
			if n == 0 {
				break
			}
			t.pendingKeys = t.pendingKeys[n:]
			if done, err := t.handleKey(t.applyPaste(text, k)); done {
				return t.line.String(), err
			}
		}
		t.redraw()
		n, err := t.in.Read(buf)
		if err != nil {
			return "", err
		}
		t.pendingKeys = append(t.pendingKeys, buf[:n]...)
	}
}

// applyPaste turns a pasted tab into text, so that it does not complete a word.
func (t *terminal) applyPaste(text string, k key) (string, key) {
	switch k {
	case keyPasteStart:
		t.pasting = true
		return "", keyNone
	case keyPasteEnd:
		t.pasting = false
		return "", keyNone
	case keyInterrupt:
		t.pasting = false
	case keyTab:
		// Not every terminal marks a paste. Outside quotes, a tab with keys behind it may be a completion on a slow link.
		_, word := wordAtEnd(t.line.before)
		isInPastedQuote := word.open && len(t.pendingKeys) > 0
		if t.pasting || isInPastedQuote {
			return "\t", keyNone
		}
	}
	return text, k
}

// handleKey handles text or a key. done means that the key has ended the line.
func (t *terminal) handleKey(text string, k key) (done bool, err error) {
	if k == keyTab {
		t.mu.Lock()
		t.search.active = false
		t.mu.Unlock()
		t.redraw()
		completed := t.complete(t.line) // call this without holding the mutex, since tab completion may call Write
		t.mu.Lock()
		t.line = completed
		t.mu.Unlock()
		return false, nil
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.handleSearchKey(text, k) {
		return false, nil
	}
	t.line.before += text
	switch {
	case k == keyEnter:
		t.history.Add(t.line.String())
		return true, t.endLine("\r\n")
	case k == keyInterrupt:
		return true, errors.Join(t.endLine("^C\r\n"), errInterrupted)
	case k == keyEOF && t.line == line{}:
		return true, errors.Join(t.endLine(""), io.EOF)
	case k == keyUp && t.historyIndex < t.history.Len():
		t.recall(t.historyIndex + 1)
	case k == keyDown && t.historyIndex > 0:
		t.recall(t.historyIndex - 1)
	case k == keyClear:
		t.row = 0
		_, err = t.out.WriteString("\x1b[H\x1b[2J")
		return err != nil, err
	default:
		t.line.handleKey(k)
	}
	return false, nil
}

// recall shows a line of the history or, for 0, the line that the user had typed before.
func (t *terminal) recall(entry int) {
	if t.historyIndex == 0 {
		t.unsubmitted = t.line
	}
	t.line, t.historyIndex = t.unsubmitted, entry
	if entry > 0 {
		t.line = line{before: stripUntypeable(t.history.At(entry - 1))}
	}
}

// endLine finishes editing the line. It moves the cursor to the end, and prints the given suffix there, such as "^C".
func (t *terminal) endLine(mark string) error {
	t.line.handleKey(keyToEnd)
	err := t.draw(bracketedPasteOff, mark)
	t.editing = false
	return err
}

// resize gets the size of the terminal, and draws the line again.
func (t *terminal) resize() {
	t.mu.Lock()
	defer t.mu.Unlock()
	width, height, err := term.GetSize(int(t.out.Fd()))
	if err != nil || width <= 0 || height <= 0 {
		width, height = 80, 24
	}
	if width != t.width && t.width > 0 { // the terminal has wrapped the line for its new width
		t.width = width
		t.row, _ = t.extent(displayed(t.activePrompt() + t.line.before))
	}
	t.width, t.height = width, height
	if t.editing {
		_ = t.draw("", "") // if this fails, drawing after the next key fails, too
	}
}

// redraw draws the line again, with the current prompt.
func (t *terminal) redraw() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.editing {
		_ = t.draw("", "") // if the terminal is gone, reading from it fails, too
	}
}

// Write prints whole lines of text above the line that is being edited.
func (t *terminal) Write(text []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.raw {
		return t.out.Write(text)
	}
	lines := strings.ReplaceAll(string(text), "\n", "\r\n")
	if t.editing {
		return len(text), t.draw(lines, "")
	}
	_, err := t.out.WriteString(lines)
	return len(text), err
}

// draw redraws the line that is being edited. It prints the text above before the line, and atCursor at the cursor.
func (t *terminal) draw(above, atCursor string) error {
	var b strings.Builder
	b.WriteString(cursorUp(t.row) + "\r\x1b[J" + above)
	before, after := t.visible()
	row := t.writeText(&b, before+after)
	if after != "" {
		b.WriteString(cursorUp(row) + "\r")
		row = t.writeText(&b, before)
	}
	t.row = row
	b.WriteString(atCursor)
	_, err := t.out.WriteString(b.String())
	return err
}

func cursorUp(rows int) string {
	if rows == 0 {
		return ""
	}
	return fmt.Sprintf("\x1b[%dA", rows)
}

// writeText writes text that begins at the left edge, and returns how many rows lower the cursor is afterwards.
func (t *terminal) writeText(b *strings.Builder, text string) (row int) {
	b.WriteString(text)
	row, column := t.extent(text)
	if column == t.width { // a terminal wraps only when the next character arrives, so force the line break now
		b.WriteString("\r\n")
		row++
	}
	return row
}

// extent returns the row and the column at which a text ends if it begins at the left edge. A wide character that does
// not fit at the end of a row moves to the next row.
func (t *terminal) extent(text string) (row, column int) {
	for all := displaywidth.StringGraphemes(text); all.Next(); column += all.Width() {
		if column+all.Width() > t.width {
			row, column = row+1, 0
		}
	}
	return row, column
}

// activePrompt returns the prompt, or the search prompt during a search.
func (t *terminal) activePrompt() string {
	if t.search.active {
		return t.search.prompt()
	}
	return t.prompt()
}

// displayed returns a part of the line as it is drawn. A tab is in caret notation, because its width would depend on its column.
func displayed(text string) string {
	return strings.ReplaceAll(output.EscapeControls(text), "\t", "^I")
}

// visible returns the text to draw before the cursor, with the prompt, and after it. If the line does
// not fit on the screen, it returns the part around the cursor, since rows that have scrolled away can't be
// drawn again.
func (t *terminal) visible() (before, after string) {
	before, after = displayed(t.activePrompt()+t.line.before), displayed(t.line.after)
	if row, _ := t.extent(before + after); row < t.height-1 {
		return before, after
	}
	const cut = "..."
	half := max(t.width*(t.height-2)/2, 1)
	if over := displaywidth.String(before) - half; over > 0 {
		before = cut + before[len(displaywidth.TruncateString(before, over, "")):]
	}
	return before, displaywidth.TruncateString(after, half, cut)
}
