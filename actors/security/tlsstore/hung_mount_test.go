package tlsstore

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/actors/security/certtest"
)

// Opening a named pipe blocks until it has a writer, like any file on a hung mount.
func TestCredentials_StayUsableWhileTheirFilesHang(t *testing.T) {
	dir, ca, inUse := t.TempDir(), certtest.NewCA(t, "CA"), new(InUse)
	path := filepath.Join(dir, "key.pem")
	certtest.Write(t, dir, map[string][]byte{"key.pem": ca.Issue(t, certtest.NamedTemplate("first")).PEM(t)})
	c, err := Open(Store{Path: path, InUse: inUse}, Store{})
	require.NoError(t, err)
	c.Register(ForPeers, true, func(error) {})
	require.NoError(t, os.Remove(path))
	require.NoError(t, syscall.Mkfifo(path, 0o600))

	c.Current()
	pipe, err := os.OpenFile(path, os.O_WRONLY, 0) // returns once the reload is reading
	require.NoError(t, err)
	loaded, _ := inUse.LoadedCertificates()
	if got := c.Current().Keys[0].Leaf.Subject.CommonName; got != "first" || len(loaded) != 1 {
		t.Errorf("while the file hangs: the certificate of %q, and %d loaded ones; want only the first", got, len(loaded))
	}

	_, err = pipe.Write(ca.Issue(t, certtest.NamedTemplate("second")).PEM(t))
	require.NoError(t, err)
	require.NoError(t, pipe.Close())
	wait.NoError(t, func() error {
		if inUse.Loaded(ForPeers).Keys[0].Leaf.Subject.CommonName != "second" {
			return os.ErrNotExist
		}
		return nil
	})
}
