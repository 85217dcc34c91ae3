//go:build integration

package cli

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/remote"
)

// hostile is a test string with escape sequences and control characters that would affect a terminal.
const hostile = "a\x1b[31mb\x07\rc\x9b31md\u009b31m\u202ee\u2066f\x7f\xff"

func TestEscapeForTerminal_EscapesControlCharacters(t *testing.T) {
	const want = `a\x1b[31mb\x07\x0dc\x9b31md\x9b31m\u202ee\u2066f\x7f\xff`
	if got := output.EscapeControls(hostile); got != want {
		t.Errorf("%q, want %q", got, want)
	}
	for _, s := range []string{"", "two\nlines\tand a tab", "한국어 e\u0301 👩‍👩‍👧 \ufffd"} {
		if got := output.EscapeControls(s); got != s {
			t.Errorf("output.EscapeControls(%q) = %q, want it unchanged", s, got)
		}
	}
}

// TestPrinter_JSONIsSafeForTerminals: the output is valid JSON without characters that control a terminal.
func TestPrinter_JSONIsSafeForTerminals(t *testing.T) {
	var out bytes.Buffer
	if err := newPrinter(&out, &out).printJSON(map[string]string{"data": hostile}); err != nil {
		t.Fatal(err)
	}
	if s := strings.TrimSuffix(out.String(), "\n"); output.EscapeControls(s) != s {
		t.Errorf("the JSON %q has characters that control a terminal", s)
	}
	var back map[string]string
	if err := json.Unmarshal(out.Bytes(), &back); err != nil || back["data"] != strings.ToValidUTF8(hostile, string(utf8.RuneError)) {
		t.Errorf("decoded %q, %v, want the original text", back, err)
	}
}

func TestReadJavaConfig_ParsesSettingsAndRefusesBadOnes(t *testing.T) {
	name := filepath.Join(t.TempDir(), "client.properties")
	write := func(text string) {
		t.Helper()
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write("\ufeffjute.maxbuffer = 0x400000\r\nzookeeper.request.timeout: 1500\r\nzookeeper.client.secure=TRUE\r\n" +
		"zookeeper.sasl.client=false\r\nzookeeper.ssl.keyStore.location=/x\r\nzookeeper.shuffleDnsResponse=true\r\n")
	c, err := readJavaConfig(name)
	if err != nil || c.maxFrame != 4<<20 || c.requestTimeout != 1500*time.Millisecond || len(c.warnings) != 1 ||
		!strings.HasSuffix(c.warnings[0], "these settings have no effect: zookeeper.shuffleDnsResponse") {
		t.Errorf("config = %+v, %v, want the file's settings and one warning", c, err)
	}
	if err := c.prepare(new(remote.Flags), new(strings.Builder)); err == nil || !strings.Contains(err.Error(), "TLS: key store /x: open /x") {
		t.Errorf("a key store that is not there: %v", err)
	}
	write("\n\njute.maxbuffer=1MB\n")
	if _, err := readJavaConfig(name); err == nil || !strings.Contains(err.Error(), `line 3: jute.maxbuffer is "1MB"`) {
		t.Errorf("got error %v, want one about jute.maxbuffer in line 3", err)
	}
}
