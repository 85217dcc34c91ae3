package target

import (
	"crypto/tls"
	"io"
	"os"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"troupe/actors/actortest/require"
	"troupe/actors/security/certtest"
	"troupe/cmd/troupe/internal/cmdutil/output"
)

func TestSessionOptions_ChoosesPortAndCertificate(t *testing.T) {
	ca, dir := certtest.NewCA(t, "ca"), t.TempDir()
	certtest.Write(t, dir, map[string][]byte{"ca.pem": ca.CertificatePEM(),
		"server.pem": ca.Issue(t, certtest.NamedTemplate("server", "localhost")).PEM(t),
		"user.pem":   ca.Issue(t, certtest.NamedTemplate("user", "localhost")).PEM(t)})
	t.Chdir(dir)
	const userTLS = "--tls-ca ca.pem --tls-cert user.pem"
	for _, c := range []struct{ ports, flags, want string }{
		{ports: "clientPort=2181 secureClientPort=2281", want: "localhost:2181"},
		{ports: "clientPort=2181 secureClientPort=2281", flags: userTLS, want: "localhost:2281 as user"},
		{ports: "secureClientPort=2281", want: "localhost:2281 as server"},
		{ports: "secureClientPort=2281", flags: userTLS, want: "localhost:2281 as user"},
		{ports: "clientPort=2181 client.portUnification=true", flags: userTLS, want: "localhost:2181 as user"},
		{ports: "clientPort=2181", flags: userTLS, want: "Usage"},
		{ports: "secureClientPort=2281", flags: "--server zk1,zk2:2182/app", want: "zk1:2181,zk2:2182/app"},
	} {
		lines := "dataDir=data ssl.keyStore.location=server.pem ssl.trustStore.location=ca.pem " + c.ports
		require.NoError(t, os.WriteFile("zoo.cfg", []byte(strings.ReplaceAll(lines, " ", "\n")), 0o600))
		var target Target
		cmd := &cobra.Command{RunE: func(cmd *cobra.Command, _ []string) error { return target.Open(cmd) }}
		target.Bind(cmd, Session)
		cmd.SetArgs(strings.Fields("zoo.cfg " + c.flags))
		cmd.SetErr(io.Discard)
		require.NoError(t, cmd.ExecuteContext(t.Context()))
		o, _, err := target.SessionOptions(t.Context())
		got := strings.Join(o.Servers, ",") + o.Chroot
		if err != nil {
			got = string(output.CodeOf(err))
		} else if o.TLS != nil {
			got += " as " + presentedName(t, o.TLS("localhost"))
		}
		if got != c.want {
			t.Errorf("%s with %q: got %s (%v), want %s", c.ports, c.flags, got, err, c.want)
		}
	}
}

func presentedName(t *testing.T, settings *tls.Config) string {
	if settings.GetClientCertificate == nil {
		return settings.Certificates[0].Leaf.Subject.CommonName
	}
	cert, err := settings.GetClientCertificate(nil)
	require.NoError(t, err)
	return cert.Leaf.Subject.CommonName
}
