//go:build integration

package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"troupe/actors/actortest/wait"
	"troupe/bench/tests/servertest"
	"troupe/bench/tests/servertest/inmemory"
)

// TestPicture_RendersShellScreenshotForTheManual renders a shell session as an SVG for the manual, if TROUPE_PICTURES names a directory.
func TestPicture_RendersShellScreenshotForTheManual(t *testing.T) {
	folder := os.Getenv("TROUPE_PICTURES")
	if folder == "" {
		t.Skip("TROUPE_PICTURES names no folder")
	}
	const width = 78
	t.Setenv("HOME", t.TempDir())
	server, p := inmemory.Start(t), openPty(t)
	if err := unix.IoctlSetWinsize(int(p.device.Fd()), unix.TIOCSWINSZ, &unix.Winsize{Row: 40, Col: width}); err != nil {
		t.Fatal(err)
	}
	go func() {
		// returns when the terminal is closed
		_ = run(t.Context(), shellOptions{server: server.Addr(), timeout: 30 * time.Second}, nil, p.device, p.device, p.device)
	}()
	typed := []string{"create /jobs", `create -s /jobs/build- "make all"`, "create -e /jobs/lock worker-1", "ls -R /jobs",
		"get /jobs/l\t", "help delete", "delete /jobs", "create /tasks/first"}
	for i, line := range typed {
		p.drawn(width, fmt.Sprintf("(CONNECTED) %d] ", i))
		p.typed(line + "\r")
	}
	text := p.drawn(width, fmt.Sprintf("(CONNECTED) %d] ", len(typed)))
	text = strings.ReplaceAll(text[:strings.LastIndex(text, "\n")], server.Addr(), "localhost:2181")
	if err := os.WriteFile(filepath.Join(folder, "shell.svg"), []byte(servertest.TerminalPicture(width, strings.Split(text, "\n"))), 0o644); err != nil {
		t.Fatal(err)
	}
}

// drawn waits until the last line on the screen ends with a text, and returns what the screen shows.
func (p *pty) drawn(width int, last string) string {
	p.t.Helper()
	var shown string
	wait.NoError(p.t, func() error {
		s := screen{width: width}
		p.mu.Lock()
		s.write(p.seen)
		p.mu.Unlock()
		text := strings.TrimSuffix(s.String(), "\n") // the text has "|" at the cursor position
		if !strings.HasSuffix(text, last+"|") {
			return fmt.Errorf("the screen does not end in %q:\n%s", last, text)
		}
		shown = strings.TrimSuffix(text, last+"|")
		return nil
	})
	return shown
}
