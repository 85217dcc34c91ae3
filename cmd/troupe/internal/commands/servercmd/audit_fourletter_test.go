//go:build integration

package servercmd

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"troupe/actors/actortest/wait"
	"troupe/bench/servers"
	"troupe/cmd/troupe/internal/commands/cmdtest"
)

// A four-letter word that controls the server is audited, also when it arrives on the client port.
func TestAudit_RecordsStateChangingFourLetterWords(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "audit.log")
	s := cmdtest.StartServer(t, servers.ServerSpec{Binary: cmdtest.Binary(t), Config: []string{"audit.enable=true", "auditlog.file=" + file}})
	for _, word := range []string{"srvr", "ydld"} {
		if _, err := s.FourLetterWord(wait.WithTimeout(t, cmdtest.Timeout), word); err != nil {
			t.Fatal(err)
		}
	}
	wait.NoError(t, func() error {
		text, err := os.ReadFile(file)
		if !regexp.MustCompile(`ip=127.0.0.1\s+operation=ydld\s+result=success`).Match(text) || regexp.MustCompile("srvr").Match(text) {
			return fmt.Errorf("%q, %v", text, err)
		}
		return nil
	})
}
