package ensemble

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/rs/zerolog"
)

const (
	// When a server exits, the last tailLines lines of its log are shown, up to tailBytes.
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

// serverOutput is the writer for a server's stdout and stderr. It writes everything to the server's log file, and shows
// warnings and errors to the user.
type serverOutput struct {
	log      io.Writer
	console  zerolog.ConsoleWriter
	stopping *atomic.Bool // while set, only errors are shown, because servers warn when their peers stop
	line     []byte       // the incomplete last line, buffered until its newline arrives
}

func newOutput(name string, log, console io.Writer, plain bool, stopping *atomic.Bool) *serverOutput {
	return &serverOutput{log: log, stopping: stopping, console: zerolog.ConsoleWriter{Out: console, NoColor: plain, TimeFormat: "15:04:05.000",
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

// show shows a line of the log if it is a warning or an error.
func (o *serverOutput) show(line []byte) {
	var said struct{ Level zerolog.Level }
	least := zerolog.WarnLevel
	if o.stopping.Load() {
		least = zerolog.ErrorLevel
	}
	if json.Unmarshal(line, &said) != nil || said.Level < least {
		return
	}
	_, _ = o.console.Write(line) // fails if the user has closed the output
}

// lastLogLines returns the last lines of a log file, without reading the whole file.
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
	return "  " + strings.Join(lines[max(0, len(lines)-tailLines):], "\n  ")
}
