package localensemble

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"

	"github.com/rs/zerolog"
)

const (
	// When a server fails, the last tailLines lines of its log are shown, up to tailBytes.
	tailBytes, tailLines = 4096, 10
	// maxLine is the length in bytes at which a log line is truncated.
	maxLine = 64 << 10
)

// syncWriter is a writer that is safe for concurrent use.
type syncWriter struct {
	mu sync.Mutex
	w  io.Writer
}

func (l *syncWriter) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.w.Write(p)
}

// logEvent has the fields of a server's log line that decide whether it is shown.
type logEvent struct {
	Level zerolog.Level
	Code  string
	Peer  json.RawMessage
}

// serverOutput is the writer for a server's stdout and stderr. It writes everything to the server's log file, and shows
// some events to the user.
type serverOutput struct {
	log     io.Writer
	console zerolog.ConsoleWriter
	filter  func(logEvent) (isShown bool)
	line    []byte // the incomplete last line, buffered until its newline arrives
}

func newOutput(name string, log, console io.Writer, plain bool, filter func(logEvent) bool) *serverOutput {
	return &serverOutput{log: log, filter: filter, console: zerolog.ConsoleWriter{Out: console, NoColor: plain, TimeFormat: "15:04:05.000",
		FieldsExclude: []string{"stack"}, // it would fill the screen, and the log file has it
		FormatPrepare: func(fields map[string]any) error {
			fields[zerolog.MessageFieldName] = fmt.Sprintf("%s: %v", name, fields[zerolog.MessageFieldName])
			return nil
		}}}
}

func (o *serverOutput) Write(p []byte) (int, error) {
	for rest := p; len(rest) > 0; {
		part, after, ended := bytes.Cut(rest, []byte("\n"))
		rest = after
		if len(o.line) < maxLine {
			o.line = append(o.line, part...)
		}
		if ended {
			o.show(o.line)
			o.line = o.line[:0]
		}
	}
	return o.log.Write(p)
}

// show shows a line of the log if the filter accepts it.
func (o *serverOutput) show(line []byte) {
	var event logEvent
	if json.Unmarshal(line, &event) != nil || !o.filter(event) {
		return
	}
	_, _ = o.console.Write(line) // fails if the user has closed the output
}

// lastLogLines returns the last lines of a log file as plain text, without reading the whole file.
func lastLogLines(path string) string {
	f, err := os.Open(path)
	if err != nil {
		return err.Error()
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return err.Error()
	}
	end, err := io.ReadAll(io.NewSectionReader(f, max(0, info.Size()-tailBytes), tailBytes))
	if err != nil {
		return err.Error()
	}
	lines := strings.Split(strings.TrimSpace(string(end)), "\n")
	if info.Size() > tailBytes && len(lines) > 1 {
		lines = lines[1:] // it is incomplete
	}
	lines = lines[max(0, len(lines)-tailLines):]
	for i, line := range lines {
		var event struct{ Level, Message, Error string }
		if json.Unmarshal([]byte(line), &event) == nil && event.Level != "" {
			lines[i] = strings.TrimSuffix(event.Level+": "+event.Message+": "+event.Error, ": ")
		}
	}
	return "  " + strings.Join(lines, "\n  ")
}
