// Package logtest captures log output for tests.
package logtest

import (
	"encoding/json"
	"strings"
	"sync"
	"testing"
)

// Buffer is a log destination that a test can read while other goroutines write to it. The zero value is ready to use.
type Buffer struct {
	mu   sync.Mutex
	text strings.Builder
}

// Write implements io.Writer.
func (b *Buffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.Write(p)
}

// String returns everything that was logged so far.
func (b *Buffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.String()
}

// Contains reports whether the log contains a text.
func (b *Buffer) Contains(text string) bool { return strings.Contains(b.String(), text) }

// Entries decodes the log's lines. The test fails if a line is not a JSON object, or has a key twice.
func (b *Buffer) Entries(t testing.TB) (entries []map[string]any) {
	t.Helper()
	for line := range strings.Lines(b.String()) {
		var entry map[string]any
		if err := json.Unmarshal([]byte(line), &entry); err != nil {
			t.Fatalf("log line %q is not JSON: %v", line, err)
		}
		if key := DuplicateKey(line); key != "" {
			t.Errorf("log line %q has the key %q twice", line, key)
		}
		entries = append(entries, entry)
	}
	return entries
}

// DuplicateKey returns a key that a JSON log line has twice, or "" if there is none. Log collectors keep only one of
// the values, or drop the line.
func DuplicateKey(line string) string {
	d := json.NewDecoder(strings.NewReader(line))
	if token, err := d.Token(); err != nil || token != json.Delim('{') {
		return ""
	}
	seen := make(map[string]bool)
	for d.More() {
		token, err := d.Token()
		key, _ := token.(string)
		if err != nil || d.Decode(new(json.RawMessage)) != nil {
			return ""
		}
		if seen[key] {
			return key
		}
		seen[key] = true
	}
	return ""
}
