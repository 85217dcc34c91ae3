//go:build integration

package helpcmd

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"troupe/cmd/troupe/internal/cmdutil/remote"
	"troupe/cmd/troupe/internal/commands/cmdtest"
)

// TestDigest_MatchesApacheHashes: the hashes are those that Apache ZooKeeper's DigestAuthenticationProvider prints.
func TestDigest_MatchesApacheHashes(t *testing.T) {
	sha256 := cmdtest.WriteConfig(t, "dataDir=/nowhere", "DigestAuthenticationProvider.digestAlg=SHA-256")
	for _, c := range []struct {
		auth, want string
		args       []string
	}{
		{"digest:super:test", "DigestAuthenticationProvider.superDigest=super:D/InIHSb7yEEbrWz8b9l71RjZJU=\n", nil},
		{"digest:super:test", "DigestAuthenticationProvider.superDigest=super:wjySwxg860UATFtciuZ1lpzrCHrPeov6SPu/ZD56uig=\n", []string{sha256}},
		{"digest:bob:a:b", "digest:bob:J4+K+FVuB1hEWvxpNRVKdRWAekY=\n", nil},
	} {
		t.Setenv(remote.AuthEnvVar, c.auth)
		if status, out, errs := cmdtest.Run(t, append([]string{"digest"}, c.args...)...); status != 0 || !strings.HasPrefix(out, c.want) {
			t.Errorf("digest %s %q = status %d, %s%s; want %s", c.auth, c.args, status, out, errs, c.want)
		}
	}
	t.Setenv(remote.AuthEnvVar, "sasl:super:test")
	if status, out, errs := cmdtest.Run(t, "digest"); status != 2 || out != "" || strings.Contains(errs, "test") {
		t.Errorf("got status %d, %s%s; want a usage error that does not echo the password", status, out, errs)
	}
}

// An auth file is read as UTF-8 or UTF-16. A file without credentials is refused without echoing what
// may be a password. An empty password never yields a superDigest line.
func TestDigest_ReadsAuthFileInUTF8AndUTF16(t *testing.T) {
	const line, login = "DigestAuthenticationProvider.superDigest=super:D/InIHSb7yEEbrWz8b9l71RjZJU=\n", "digest:super:test"
	for text, refusal := range map[string]string{
		login + "\r\n": "", "\ufeff" + login: "", "\n  " + login + "\n \t\n": "",
		"\xff\xfe" + strings.Join(strings.Split(login+"\r\n", ""), "\x00") + "\x00": "",
		"\ndigest:super:hunter2\xe9\n": "line 2 is not valid UTF-8",
		"":                             "has no credentials", " \n": "has no credentials", "hunter2\n": "want a scheme", "digest:super:\n": "the password is empty",
	} {
		path := filepath.Join(t.TempDir(), "login")
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		status, out, errs := cmdtest.Run(t, "digest", "--auth-file", path)
		if refusal == "" && (status != 0 || out != line) ||
			refusal != "" && (status != 2 || out != "" || !strings.Contains(errs, refusal) || strings.Contains(errs, "hunter2")) {
			t.Errorf("auth file %q: got status %d, %s%s; want refusal %q", text, status, out, errs, refusal)
		}
	}
}
