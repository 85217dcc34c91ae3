//go:build integration

package quorum

import (
	"os"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/security/certtest"
)

// testCA writes the stores of servers on loopback.
type testCA struct{ *certtest.Identity }

func newAuthority(t *testing.T) *testCA {
	return &testCA{certtest.NewCA(t, "authority")}
}

// issue writes a key and a certificate for 127.0.0.1.
func (a *testCA) issue(t *testing.T, path string) {
	t.Helper()
	require.NoError(t, os.WriteFile(path, a.Issue(t, certtest.NamedTemplate("server", "127.0.0.1")).PEM(t), 0o600))
}

// trust writes the CA's own certificate to a file.
func (a *testCA) trust(t *testing.T, path string) {
	t.Helper()
	require.NoError(t, os.WriteFile(path, a.CertificatePEM(), 0o600))
}
