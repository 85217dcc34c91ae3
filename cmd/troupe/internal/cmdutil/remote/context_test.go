package remote

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"troupe/actors/actortest/require"
)

func TestContext_YieldsToFlagsAndKeepsItsCredentialsToItsServers(t *testing.T) {
	dir := t.TempDir()
	for name, content := range map[string]string{
		"prod.context": "server=zk1:2281,zk2:2281/app\nauth-file=prod.auth\n", "prod.auth": "sasl:prod:p\n", "test.context": "server=test:2181\n",
	} {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600))
	}
	t.Chdir(dir)
	const prod = "zk1:2281,zk2:2281/app"
	for _, c := range []struct{ variables, flags, server, want string }{
		{want: " "},
		{flags: "--context prod.context", want: prod + " sasl:prod:p"},
		{variables: "TROUPE_CONTEXT=prod.context", want: prod + " sasl:prod:p"},
		{variables: "TROUPE_CONTEXT=prod.context TROUPE_SERVER=other TROUPE_AUTH=sasl:v:v", flags: "--context test.context", want: "test:2181 "},
		{variables: "TROUPE_CONTEXT=prod.context TROUPE_AUTH=sasl:v:v", want: prod + " sasl:v:v"},
		{variables: "TROUPE_CONTEXT=prod.context TROUPE_SERVER=other", want: " "},
		{variables: "TROUPE_CONTEXT=prod.context TROUPE_SERVER=zk2:2281", want: "zk2:2281 sasl:prod:p"},
		{flags: "--context prod.context --auth sasl:f:f", want: prod + " sasl:f:f"},
		{flags: "--context prod.context", server: "zk2:2281", want: "zk2:2281 sasl:prod:p"},
		{flags: "--context prod.context", server: "zk2:2181", want: "zk2:2181 "},
		{flags: "--context prod.context", server: "zk1:2281,other:2281", want: "zk1:2281,other:2281 "},
	} {
		for _, name := range []string{"TROUPE_CONTEXT", ServerVariable, AuthEnvVar} {
			t.Setenv(name, "")
		}
		for variable := range strings.FieldsSeq(c.variables) {
			name, value, _ := strings.Cut(variable, "=")
			t.Setenv(name, value)
		}
		var f Flags
		var cmd cobra.Command
		f.Bind(&cmd)
		require.NoError(t, cmd.ParseFlags(strings.Fields(c.flags)))
		servers, err := f.Select(c.server, io.Discard)
		require.NoError(t, err)
		id, err := f.Resolve(io.Discard)
		require.NoError(t, err)
		if got := servers + " " + strings.Join(id.Auth, ","); got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
		if _, err := id.AdminClientAt("other:8080"); strings.Contains(c.want, "prod") && err == nil {
			t.Errorf("%+v: the password may go to another host's admin port", c)
		}
	}
}
