package recipe_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/zktest"
	"troupe/wire"
	"troupe/wire/client"
	"troupe/wire/credentials"
	"troupe/wire/recipe"
)

func writeFile(t *testing.T, dir, name, content string) string {
	t.Helper()
	path := filepath.Join(dir, name)
	require.NoError(t, os.WriteFile(path, []byte(content), 0o600))
	return path
}

func TestOpen_ConnectsWithTheContextOfABundle(t *testing.T) {
	address, dir, stop := startSecureServer()
	defer stop()
	file := writeFile(t, dir, "app.context", "server="+address+"\ntls-ca=ca.pem\ntls-cert=client.pem\nauth-file=app.auth\n")
	use := func(argument, variable, path string) {
		t.Helper()
		t.Setenv(credentials.ContextVariable, variable)
		c, err := recipe.Open(wait.Context(t), argument)
		require.NoError(t, err)
		create(t, c, path, "") // the ACL of /app admits only sasl:app
		require.NoError(t, c.Close(wait.Context(t)))
	}
	use(file, filepath.Join(dir, "missing"), "/app/by-argument")
	use("", file, "/app/by-variable")

	writeFile(t, dir, "app.auth", "sasl:app:wrong\n")
	if _, err := recipe.Open(wait.Context(t), file); !errors.Is(err, client.ErrLogin) {
		t.Errorf("Open with a wrong password: %v, want ErrLogin", err)
	}
}

func TestOpen_KeepsTheCredentialsBesideClientOptions(t *testing.T) {
	dir := t.TempDir()
	writeFile(t, dir, "auth", "digest:app:secret\n")
	file := writeFile(t, dir, "context", "server="+zktest.Start(t).Addr()+"\nauth-file=auth\n")
	c, err := recipe.Open(wait.Context(t), file, recipe.WithClientOptions(client.Options{ConnectTimeout: time.Minute}))
	require.NoError(t, err)
	creator := []wire.ACL{{Perms: wire.PermAll, ID: wire.ID{Scheme: "auth"}}} // invalid without an authenticated user
	_, err = conn(t, c).Create(wait.Context(t), "/private", nil, creator, wire.ModePersistent)
	require.NoError(t, errors.Join(err, c.Close(wait.Context(t))))
}

func TestOpen_NamesWhatIsWrongBeforeItConnects(t *testing.T) {
	t.Setenv(credentials.ContextVariable, "")
	dir := t.TempDir()
	writeFile(t, dir, "user", "sasl:app\n")
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	for file, want := range map[string]string{
		"": "no context file is given",
		writeFile(t, dir, "a", "server=127.0.0.1:1\ntls-ca=user\n"):     "has no certificate",
		writeFile(t, dir, "b", "server=127.0.0.1:1\ntls-cert=absent\n"): "absent",
		writeFile(t, dir, "c", "server=127.0.0.1:1\nauth-file=user\n"):  "without a password",
	} {
		if _, err := recipe.Open(ctx, file); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Open(%q): %v, want %q", file, err, want)
		}
	}
}
