package application

import (
	"bufio"
	"bytes"
	"cmp"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"
	"unicode"
	"unicode/utf8"
)

// Kind is the kind of an Entry.
type Kind string

// The kinds of entries.
const (
	Output        Kind = "output"         // a line of the command's standard output or standard error
	SessionEvent  Kind = "session"        // a session is opened, disconnected, resumed or closed
	Expiry        Kind = "expiry"         // a fault has expired a session
	LostReply     Kind = "lost reply"     // a write has reached a server, and gets no reply
	RepeatedWrite Kind = "repeated write" // such a write was sent again, and applied
	StaleRead     Kind = "stale read"     // a read has missed a write that another session had seen acknowledged
	Harness       Kind = "chaos"          // the harness has acted, or the command has ended
)

// Entry is one thing that has happened. Its text has no control characters but tabs.
type Entry struct {
	At   time.Duration `json:"at"` // nanoseconds from the start of the run
	Kind Kind          `json:"kind"`
	Text string        `json:"text"`

	Paths []string `json:"-"` // the znodes of a LostReply
}

// A journal keeps the first and the last entries of each kind, so that a flood of output displaces no session event.
const (
	keptFirst    = 1000
	keptLast     = 4000
	maxLineBytes = 2048 // longer lines are split
)

// Journal records what the command prints and what happens to its sessions. It is safe for concurrent use.
type Journal struct {
	startedAt time.Time

	mu     sync.Mutex
	byKind map[Kind]*excerpt
}

type excerpt struct {
	first, last []Entry
	omitted     int
}

// NewJournal returns a journal whose times count from the given moment.
func NewJournal(startedAt time.Time) *Journal {
	return &Journal{startedAt: startedAt, byKind: make(map[Kind]*excerpt)}
}

// Addf records an entry, and returns it.
func (j *Journal) Addf(kind Kind, format string, args ...any) Entry {
	return j.add(kind, fmt.Sprintf(format, args...), nil)
}

func (j *Journal) add(kind Kind, text string, paths []string) Entry {
	text = Printable(text)
	j.mu.Lock()
	defer j.mu.Unlock()
	entry := Entry{At: time.Since(j.startedAt), Kind: kind, Text: text, Paths: paths}
	if j.byKind[kind] == nil {
		j.byKind[kind] = new(excerpt)
	}
	switch e := j.byKind[kind]; {
	case len(e.first) < keptFirst:
		e.first = append(e.first, entry)
	case len(e.last) < keptLast:
		e.last = append(e.last, entry)
	default:
		e.last = append(e.last[1:], entry)
		e.omitted++
	}
	return entry
}

// CopyOutput records the lines of the command's output until its end, and echoes them with their times.
func (j *Journal) CopyOutput(output io.Reader, echo io.Writer) error {
	lines := bufio.NewScanner(output)
	lines.Split(scanShortLines)
	for lines.Scan() {
		entry := j.Addf(Output, "%s", lines.Bytes())
		if _, err := fmt.Fprintf(echo, "%7.1f s  | %s\n", entry.At.Seconds(), entry.Text); err != nil {
			return err
		}
	}
	return lines.Err()
}

// scanShortLines is bufio.ScanLines, but splits a line of more than maxLineBytes between two characters.
func scanShortLines(data []byte, atEOF bool) (advance int, line []byte, err error) {
	if len(data) <= maxLineBytes || bytes.IndexByte(data[:maxLineBytes+1], '\n') >= 0 {
		return bufio.ScanLines(data, atEOF)
	}
	end := maxLineBytes
	for end > maxLineBytes-utf8.UTFMax+1 && !utf8.RuneStart(data[end]) {
		end--
	}
	return end, data[:end], nil
}

// Entries returns the entries by time, with a note wherever some are omitted.
func (j *Journal) Entries() (all []Entry) {
	j.mu.Lock()
	defer j.mu.Unlock()
	for kind, e := range j.byKind {
		all = append(all, e.first...)
		if e.omitted > 0 {
			note := fmt.Sprintf("the next %d lines of the kind %q are omitted", e.omitted, kind)
			all = append(all, Entry{At: e.first[keptFirst-1].At, Kind: Harness, Text: note})
		}
		all = append(all, e.last...)
	}
	SortByTime(all)
	return all
}

// SortByTime sorts entries, and keeps the order of simultaneous ones.
func SortByTime(entries []Entry) {
	slices.SortStableFunc(entries, func(a, b Entry) int { return cmp.Compare(a.At, b.At) })
}

var colorCode = regexp.MustCompile("\x1b\\[[0-9;]*m")

// Printable removes a terminal's colour codes, and replaces other control characters and invalid UTF-8. It escapes the
// bidirectional controls, which would reorder the text around them.
func Printable(text string) string {
	var b strings.Builder
	for _, r := range colorCode.ReplaceAllString(text, "") {
		switch {
		case unicode.Is(unicode.Bidi_Control, r):
			fmt.Fprintf(&b, `\u%04x`, r)
		case unicode.IsControl(r) && r != '\t':
			b.WriteRune(unicode.ReplacementChar)
		default:
			b.WriteRune(r)
		}
	}
	return b.String()
}
