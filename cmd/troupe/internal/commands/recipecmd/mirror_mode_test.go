package recipecmd

import (
	"io"
	"testing"

	"github.com/spf13/cobra"

	"troupe/actors/actortest/require"
	"troupe/actors/security/certtest"
)

func TestHasCredentials_CountsThoseOfFlagsAndOfAContext(t *testing.T) {
	t.Chdir(t.TempDir())
	ca := certtest.NewCA(t, "CA")
	certtest.Write(t, ".", map[string][]byte{
		"ca.pem":              ca.CertificatePEM(),
		"client.pem":          ca.Issue(t, certtest.NamedTemplate("app")).PEM(t),
		"app.auth":            []byte("sasl:app:secret\n"),
		"anonymous.context":   []byte("server=127.0.0.1:2281\ntls-ca=ca.pem\n"),
		"password.context":    []byte("server=127.0.0.1:2281\nauth-file=app.auth\n"),
		"certificate.context": []byte("server=[::1]:2281,127.0.0.1:2281\ntls-ca=ca.pem\ntls-cert=client.pem\n"),
	})
	for _, test := range []struct {
		args []string
		want bool
	}{
		{args: []string{"--server=127.0.0.1:2281"}},
		{args: []string{"--server=127.0.0.1:2281", "--tls-cert=client.pem"}, want: true},
		{args: []string{"--context=anonymous.context"}},
		{args: []string{"--context=anonymous.context", "--tls-cert=client.pem"}, want: true},
		{args: []string{"--context=password.context"}, want: true},
		{args: []string{"--context=certificate.context"}, want: true},
		{args: []string{"--context=certificate.context", "--server=127.0.0.2:2281"}},
	} {
		var flags connectFlags
		cmd := new(cobra.Command)
		cmd.SetContext(t.Context())
		cmd.SetErr(io.Discard)
		flags.bind(cmd, 0)
		require.NoError(t, cmd.ParseFlags(test.args))
		require.NoError(t, flags.resolve(cmd))
		if got := flags.hasCredentials(); got != test.want {
			t.Errorf("%q: hasCredentials = %t, want %t", test.args, got, test.want)
		}
	}
}
