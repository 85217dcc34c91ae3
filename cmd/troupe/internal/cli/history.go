package cli

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"troupe/persistence/durable"
)

const (
	historyName     = ".troupe_history"
	maxHistoryLines = 1000 // the maximum number of lines
)

// historyFile has the lines that the user has typed, in this run and earlier ones, newest last.
type historyFile struct {
	lines []string
	file  *os.File // nil if the history is not stored
}

// openHistory reads the history in the user's home directory. After an error, the returned history still works, but is
// not saved.
func openHistory() (*historyFile, error) {
	home, err := os.UserHomeDir()
	if err != nil {
		return &historyFile{}, err
	}
	return openHistoryAt(filepath.Join(home, historyName))
}

func openHistoryAt(name string) (*historyFile, error) {
	h := &historyFile{}
	old, err := os.ReadFile(name)
	if err != nil && !os.IsNotExist(err) {
		return h, fmt.Errorf("read history: %w", err)
	}
	for line := range strings.Lines(string(bytes.ToValidUTF8(old, nil))) {
		line = strings.TrimRight(line, "\r\n")
		if line != "" {
			h.lines = append(h.lines, line)
		}
	}
	if extra := len(h.lines) - maxHistoryLines; extra > 0 {
		h.lines = h.lines[extra:]
		if err := durable.Replace(name, 0o600, durable.Content([]byte(strings.Join(h.lines, "\n")+"\n"))); err != nil {
			return h, fmt.Errorf("shorten history: %w", err)
		}
	}
	h.file, err = os.OpenFile(name, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return h, fmt.Errorf("open history: %w", err)
	}
	return h, nil
}

// Add adds a line, unless it is empty or the same as the last one. A line with a password
// is not written to the file.
func (h *historyFile) Add(line string) {
	if strings.TrimSpace(line) == "" || len(h.lines) > 0 && h.lines[len(h.lines)-1] == line {
		return
	}
	h.lines = append(h.lines, line)
	if len(h.lines) > maxHistoryLines {
		h.lines = h.lines[1:]
	}
	if h.file == nil || strings.HasPrefix(strings.TrimSpace(line), "addauth") {
		return
	}
	if _, err := h.file.WriteString(line + "\n"); err != nil {
		// Stop saving the command history after a write error; the shell works without it.
		h.file.Close()
		h.file = nil
	}
}

// Len returns the number of lines.
func (h *historyFile) Len() int { return len(h.lines) }

// At returns the i-th most recent line; 0 is the newest.
func (h *historyFile) At(i int) string { return h.lines[len(h.lines)-1-i] }
