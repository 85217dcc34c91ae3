package cmdtest

import (
	"crypto/sha1"
	"encoding/base64"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/wait"
	"troupe/bench/servers"
)

// WriteConfig writes a zoo.cfg, and returns its path.
func WriteConfig(t *testing.T, lines ...string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "zoo.cfg")
	if err := os.WriteFile(path, []byte(strings.Join(lines, "\n")+"\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	return path
}

const (
	saslUsers   = `Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_super="adminsecret" user_bob="bobsecret"; };`
	SuperDigest = "DigestAuthenticationProvider.superDigest=super:D/InIHSb7yEEbrWz8b9l71RjZJU=" // digest of super:test
	// RootACLDecides lets a test use the admin port without credentials.
	RootACLDecides = "admin.superUsersOnly=false"
)

// JaasLines returns the zoo.cfg lines that configure SASL users.
func JaasLines(t *testing.T, more ...string) []string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "jaas.conf")
	if err := os.WriteFile(path, []byte(saslUsers), 0o600); err != nil {
		t.Fatal(err)
	}
	return append([]string{"java.security.auth.login.config=" + path}, more...)
}

// AdminPort returns a zoo.cfg line with a free port for the admin server.
func AdminPort(t *testing.T) string {
	t.Helper()
	return freePortLine(t, "admin.serverPort")
}

// ClientPort returns a zoo.cfg line with a free client port. Even 'troupe check' needs one, since it fails if the port is taken.
func ClientPort(t *testing.T) string {
	t.Helper()
	return freePortLine(t, "clientPort")
}

func freePortLine(t *testing.T, key string) string {
	t.Helper()
	ports, err := servers.ReserveFreePorts(1)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { servers.ReleasePorts(ports...) })
	return fmt.Sprintf("%s=%d", key, ports[0])
}

func ConfigOf(s *servers.Server) string { return filepath.Join(s.Dir, "zoo.cfg") }

func AppendConfig(t *testing.T, s *servers.Server, lines ...string) {
	t.Helper()
	text, err := os.ReadFile(ConfigOf(s))
	if err != nil {
		t.Fatal(err)
	}
	WriteAtomically(t, ConfigOf(s), string(text)+"\n"+strings.Join(lines, "\n")+"\n")
}

// WriteAtomically replaces a file atomically, as the manual says.
func WriteAtomically(t *testing.T, path, text string) {
	t.Helper()
	if err := errors.Join(os.WriteFile(path+".new", []byte(text), 0o600), os.Rename(path+".new", path)); err != nil {
		t.Fatal(err)
	}
}

// BackgroundConfig returns the zoo.cfg of a server that a test may start. The server is killed
// at the end of the test.
func BackgroundConfig(t *testing.T, lines ...string) (cfg, dataDir string) {
	t.Helper()
	s := Foreground(t, lines...) // chooses a free port, and shows that the server starts
	if err := s.Stop(wait.WithTimeout(t, Timeout)); err != nil {
		t.Fatal(err)
	}
	dataDir = filepath.Join(s.Dir, "data")
	KillAtEnd(t, dataDir)
	return filepath.Join(s.Dir, "zoo.cfg"), dataDir
}

// CopyFiles copies a directory file by file, as backup programs do. It skips files that disappear during the copy.
func CopyFiles(t *testing.T, from, to string) {
	t.Helper()
	var names []string
	err := filepath.WalkDir(from, func(path string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() {
			names = append(names, path)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range names {
		data, err := os.ReadFile(name)
		if err != nil {
			continue
		}
		target := filepath.Join(to, strings.TrimPrefix(name, from))
		if err := os.MkdirAll(filepath.Dir(target), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(target, data, 0o600); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Millisecond) // simulates a slow disk or network
	}
}

// FreeBase returns a free base port for an ensemble, below the ephemeral port range.
func FreeBase(t *testing.T) int {
	t.Helper()
	for base := 17000 + os.Getpid()%5000; base < 32000; base += 5 {
		ports, claimed := []int{base, base + 1, base + 2, base + 100, base + 101, base + 102, base + 300, base + 301, base + 302}, 0
		for claimed < len(ports) && servers.ReservePort(ports[claimed]) == nil {
			claimed++
		}
		if claimed == len(ports) {
			t.Cleanup(func() { servers.ReleasePorts(ports...) })
			return base
		}
		servers.ReleasePorts(ports[:claimed]...)
	}
	t.Fatal("found no free range of ports for an ensemble")
	return 0
}

const SampleExport = "../../data/subtree/testdata/sample.yaml"

// SuperDigestOf returns the line of a zoo.cfg that makes super:PASSWORD the super user.
func SuperDigestOf(user string) string {
	hash := sha1.Sum([]byte(user))
	return "DigestAuthenticationProvider.superDigest=super:" + base64.StdEncoding.EncodeToString(hash[:])
}
