package imageconfig

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
)

func TestLoginFiles_ReplaceOnlyTheGeneratedJAASFile(t *testing.T) {
	conf, secret := t.TempDir(), t.TempDir()
	setSecret := func(users, passwords string) {
		require.NoError(t, os.WriteFile(filepath.Join(secret, "users"), []byte(users), 0o600))
		require.NoError(t, os.WriteFile(filepath.Join(secret, "passwords"), []byte(passwords), 0o600))
	}
	variables := map[string]string{"ZOO_CONF_DIR": conf, "ZOO_ENABLE_AUTH": "yes",
		"ZOO_SERVER_USERS_FILE": filepath.Join(secret, "users"), "ZOO_SERVER_PASSWORDS_FILE": filepath.Join(secret, "passwords")}
	var l LoginFiles
	for name, value := range variables {
		l.variables = append(l.variables, name+"="+value)
	}
	start := func() {
		s := read(t, variables)
		require.NoError(t, s.WriteConfig())
		l.jaasPath = s.FollowedJAAS(l.variables)
	}
	wantOnly := func(what, user string) {
		t.Helper()
		text, err := os.ReadFile(filepath.Join(conf, jaasFile))
		if err != nil || strings.Count(string(text), "user_") != 1 || !strings.Contains(string(text), "user_"+user) {
			t.Fatalf("%s: the JAAS file is %s, error %v; want only the user %s", what, text, err, user)
		}
	}
	setSecret("ann,bob", "1,2")
	start()
	setSecret("bob", "2")
	require.NoError(t, l.Apply())
	wantOnly("after a removal", "bob")

	for _, invalid := range [][2]string{{"", ""}, {"ann,eve", "1"}} {
		setSecret(invalid[0], invalid[1])
		if l.Apply() == nil {
			t.Errorf("the users and passwords %q are accepted", invalid)
		}
		wantOnly("after invalid files", "bob")
	}

	setSecret("eve", "3")
	start()
	wantOnly("after a restart of the container", "eve")

	require.NoError(t, os.WriteFile(l.jaasPath, []byte("Server { "+loginModule+` user_own="4"; };`), 0o600))
	require.NoError(t, l.Apply())
	wantOnly("after an edit", "own")
}
