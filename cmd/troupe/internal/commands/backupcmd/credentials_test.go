//go:build integration

package backupcmd

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"troupe/actors/actortest/wait"
	"troupe/cmd/troupe/internal/cmdutil/remote"
	"troupe/cmd/troupe/internal/commands/cmdtest"
)

// A password comes from a file, from the environment, or from a prompt without echo.
func TestCredentials_ComeFromFileEnvironmentOrPrompt(t *testing.T) {
	t.Parallel()
	s := cmdtest.Foreground(t, cmdtest.JaasLines(t, "admin.serverAddress=127.0.0.1", cmdtest.AdminPort(t), "sessionRequireClientSASLAuth=true", "superUser=super")...)
	file := func(text string) string {
		path := filepath.Join(t.TempDir(), "auth")
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	const right, wrong, done, refused = "sasl:super:adminsecret", "sasl:super:wrong", "data at zxid", "Not authenticated"
	for _, c := range []struct{ flag, value, variable, typed, want string }{
		{"--auth-file", file(right + "\n"), "", "", done}, {"--auth-file", file(wrong + "\n"), "", "", refused}, {"--auth-file", file(right), wrong, "", done},
		{"", "", right, "", done}, {"", "", wrong, "", refused}, {"--auth", right, wrong, "", done},
		{"--auth", "sasl:super", "", "adminsecret\n", done}, {"--auth", "sasl:super", "", "wrong\n", refused}, {"", "", "sasl:super", "adminsecret\n", done},
		{"--auth", "sasl:super", "", "", "there is no terminal to ask for it"},
	} {
		cmd := exec.CommandContext(wait.WithTimeout(t, cmdtest.Timeout), cmdtest.Binary(t), "backup", cmdtest.ConfigOf(s), "--to", filepath.Join(t.TempDir(), "backup"))
		if c.flag != "" {
			cmd.Args = append(cmd.Args, c.flag, c.value)
		}
		cmd.Env = append(os.Environ(), remote.AuthEnvVar+"="+c.variable)
		if c.typed != "" {
			cmd.Stdin = cmdtest.TerminalWithInput(t, c.typed)
		}
		out, _ := cmd.CombinedOutput() // the output shows whether the command failed
		if !strings.Contains(string(out), c.want) || strings.Contains(string(out), "adminsecret") ||
			c.typed != "" && !strings.Contains(string(out), "Password of super: ") {
			t.Errorf("want %+v and no password in the output, got %s", c, out)
		}
	}
}

// Setting admin.snapshot.enabled=false disables every command that exports data, also for the server's own user, and 'troupe
// backup' names the setting.
func TestSnapshotDisabled_BlocksAllDataExport(t *testing.T) {
	t.Parallel()
	const key = "admin.snapshot.enabled=false"
	port := cmdtest.AdminPort(t)
	s := cmdtest.Foreground(t, "admin.serverAddress=127.0.0.1", port, cmdtest.SuperDigest, cmdtest.RootACLDecides, key)
	for _, command := range []string{"snapshot", "transactions?from=1", "znode?path=/"} {
		for _, auth := range []string{"ip", "digest super:test"} {
			if status, answer := cmdtest.Ask(t, port, "GET", command, auth, ""); status != 503 || strings.Contains(answer, "data\"") {
				t.Errorf("%s with credentials %s = %d %.300s; want 503 and no data", command, auth, status, answer)
			}
		}
	}
	to := filepath.Join(t.TempDir(), "backup")
	cmdtest.Expect(t, 1, "admin.snapshot.enabled=true", "backup", cmdtest.ConfigOf(s), "--to", to)
	text, err := os.ReadFile(cmdtest.ConfigOf(s))
	if err != nil {
		t.Fatal(err)
	}
	other := cmdtest.WriteConfig(t, strings.Replace(string(text), key, "", 1)) // the zoo.cfg on disk no longer has the setting that the running server uses
	cmdtest.Expect(t, 1, key, "backup", other, "--to", to)
}

// The file that 'troupe export' writes must not be readable by other OS users.
func TestExport_IsNotWorldReadable(t *testing.T) {
	t.Parallel()
	s := cmdtest.Foreground(t, "admin.enableServer=false")
	if err := s.Kill(); err != nil {
		t.Fatal(err)
	}
	to, files := filepath.Join(t.TempDir(), "exported"), 0
	cmdtest.Expect(t, 0, "", "export", cmdtest.ConfigOf(s), "--to", to)
	err := filepath.WalkDir(to, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := d.Info()
		if err != nil {
			return err
		}
		want := fs.FileMode(0o640)
		if d.IsDir() {
			want = 0o750
		} else {
			files++
		}
		if got := info.Mode().Perm(); got != want {
			t.Errorf("%s has %o, want %o", path, got, want)
		}
		return nil
	})
	if err != nil || files == 0 {
		t.Errorf("checked %d files, error %v; want at least one", files, err)
	}
}

// The admin server accepts every password that the client port accepts.
func TestBackup_AcceptsPasswordWithSpaces(t *testing.T) {
	t.Parallel()
	const user = "super:a few words"
	s := cmdtest.Foreground(t, "admin.serverAddress=127.0.0.1", cmdtest.AdminPort(t), cmdtest.SuperDigestOf(user))
	cmdtest.Expect(t, 0, "has all data", "backup", cmdtest.ConfigOf(s), "--to", filepath.Join(t.TempDir(), "backup"), "--auth", "digest:"+user)
}

// A user with credentials does not need the files that only the server's user can read.
func TestBackup_WorksWithoutServerSecretFiles(t *testing.T) {
	t.Parallel()
	lines := cmdtest.JaasLines(t, "admin.serverAddress=127.0.0.1", cmdtest.AdminPort(t), "sessionRequireClientSASLAuth=true", "superUser=super")
	s := cmdtest.Foreground(t, lines...)
	_, jaas, _ := strings.Cut(lines[0], "=")
	if err := os.Remove(jaas); err != nil { // remove the file, since root could read it regardless of its mode
		t.Fatal(err)
	}
	cmdtest.Expect(t, 0, "has all data", "backup", cmdtest.ConfigOf(s), "--to", filepath.Join(t.TempDir(), "backup"), "--auth", "sasl:super:adminsecret")
}

// A failed backup names the settings that it could not read, because they may be the cause.
func TestBackup_ErrorNamesUnreadableSettings(t *testing.T) {
	t.Parallel()
	cfg := cmdtest.WriteConfig(t, "dataDir="+t.TempDir(), cmdtest.ClientPort(t), "admin.enableServer=false", "admin.serverPort=80x")
	cmdtest.Expect(t, 1, "80x", "backup", cfg, "--to", filepath.Join(t.TempDir(), "backup"))
}
