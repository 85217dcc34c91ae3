package serverlog

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rs/zerolog"
)

// TestLog_EscapesControlCharacters checks that text from clients is escaped in the log, so that it cannot control a
// reader's terminal.
func TestLog_EscapesControlCharacters(t *testing.T) {
	path := filepath.Join(t.TempDir(), "log")
	j, err := Open(path, nil, zerolog.InfoLevel)
	if err != nil {
		t.Fatal(err)
	}
	const sent = "/a\x1b[2J\u009b2J\u202eé\U0001f600"
	j.Warn().Str("path", sent).Msg("closed")
	j.Flush()
	if err := j.file.Close(); err != nil {
		t.Fatal(err)
	}
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if line := string(b); strings.ContainsAny(line, "\x1b\u009b\u202e") || !strings.Contains(line, "é\U0001f600") {
		t.Errorf("log line = %q, want control characters escaped and other text kept", line)
	}
	var line struct{ Path string }
	if err := json.Unmarshal(b, &line); err != nil || line.Path != sent {
		t.Errorf("%v: decoded path = %q, want %q", err, line.Path, sent)
	}
}
