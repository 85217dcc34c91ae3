package imageconfig

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
)

// /conf survives a container restart. A generated zoo.cfg is then rewritten, and one that the user has touched is kept.
func TestWriteConfig_RewritesGeneratedFileButKeepsUsersFile(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "zoo.cfg")
	start := func(tickTime, wantWarned string) string {
		s := read(t, map[string]string{"ZOO_CONF_DIR": dir, "ZOO_TICK_TIME": tickTime})
		wantWarning(t, s, "tickTime "+tickTime, wantWarned)
		if err := s.WriteConfig(); err != nil {
			t.Fatal(err)
		}
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	start("1000", "")
	generated := start("3000", "")
	if !strings.Contains(generated, "tickTime=3000\n") {
		t.Errorf("zoo.cfg = %q, want the new tickTime", generated)
	}
	for text, warning := range map[string]string{
		generated + "snapCount=5\n":                     "",
		strings.Replace(generated, "=3000", "=4000", 1): "",
		"mine\n": "ZOO_TICK_TIME",
	} {
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
		if got := start("5000", warning); got != text {
			t.Errorf("zoo.cfg = %q, want the user's %q", got, text)
		}
	}
}

func TestLogins_ToolsAuthenticateAsTheFirstListedUser(t *testing.T) {
	for client, want := range map[string]string{"": "username=\"bob\"\n    password=\"1\"", "alice": "username=\"alice\"\n    password=\"2\""} {
		s := read(t, map[string]string{"ZOO_ENABLE_AUTH": "yes", "ZOO_SERVER_USERS": "bob,alice", "ZOO_SERVER_PASSWORDS": "1,2", "ZOO_CLIENT_USER": client})
		if got := s.CredentialFiles["zoo_jaas.conf"]; !strings.Contains(got, want) {
			t.Errorf("ZOO_CLIENT_USER=%q: JAAS file = %s, want %s", client, got, want)
		}
	}
}

func TestRead_CreatesRelativeDataDir(t *testing.T) {
	t.Chdir(t.TempDir())
	s := read(t, map[string]string{"ZOO_DATA_DIR": "zk"})
	if !slices.Contains(s.ownDirs, s.Config.DataDir) {
		t.Errorf("the directories to create are %v, want %s among them", s.ownDirs, s.Config.DataDir)
	}
}

// A script that root runs may replace the zoo.cfg, and end with 'exec gosu zookeeper'.
func TestShareCredentials_ServersUserOwnsThemAndOthersCannotRead(t *testing.T) {
	dir := t.TempDir()
	s := read(t, map[string]string{"ZOO_CONF_DIR": dir, "ZOO_ENABLE_AUTH": "yes", "ZOO_SERVER_USERS": "app", "ZOO_SERVER_PASSWORDS": "secret"})
	if err := s.WriteMissingConfig(); err != nil {
		t.Fatal(err)
	}
	if err := s.ShareCredentials(); err != nil {
		t.Fatal(err)
	}
	want := os.Getuid()
	if want == 0 {
		want = s.credentialsOwner().uid
	}
	for _, name := range []string{jaasFile, javaEnvFile} {
		var file syscall.Stat_t
		if err := syscall.Stat(filepath.Join(dir, name), &file); err != nil || int(file.Uid) != want || file.Mode&0o007 != 0 {
			t.Errorf("%s has the owner %d and the mode %o (%v), want the owner %d and no access for others", name, file.Uid, file.Mode, err, want)
		}
	}
}

func TestShareCredentials_BothImagesUsersHaveAccessWithBitnamisVolume(t *testing.T) {
	s := read(t, map[string]string{"ZOO_DATA_DIR": bitnamiData})
	file := &syscall.Stat_t{Uid: uint32(s.credentialsOwner().uid), Gid: 0, Mode: 0o660}
	for _, user := range []account{officialUser, bitnamiUser} {
		if !user.may(readOnly, file) {
			t.Errorf("the user %d cannot read credentials that belong to %d", user.uid, file.Uid)
		}
	}
}

// The script exports ZOO_DATA_LOG_DIR=/datalog, which looks like the default, and a variable of Bitnami's image.
func TestRead_NewLogGoesWhereAScriptHasSeenIt(t *testing.T) {
	defaults := UnchangedDefaults(environment(ScriptVariables(volumes{named: "/data /datalog"}.environment("host", nil))))
	for v, want := range map[volumes]string{
		{named: "/data /datalog"}: "/datalog",
		{named: "/data"}:          "/data",
		{named: "/data /datalog", files: "/data/troupe/log"}: "/data",
	} {
		e := v.environment("host", []string{"ALLOW_ANONYMOUS_LOGIN=yes"})
		e.ScriptLogDir = defaults["ZOO_DATA_LOG_DIR"]
		s, err := Read(e)
		if err != nil {
			t.Fatal(err)
		}
		if s.Config.DataLogDir != want {
			t.Errorf("with %+v, the log is in %s, want %s", v, s.Config.DataLogDir, want)
		}
	}
}

// The script exports ZOO_DATA_DIR=/data/snap and ZOO_DATA_LOG_DIR=/data, which looks like the default.
func TestRead_LogStaysWhereAScriptHasPutIt(t *testing.T) {
	for files, want := range map[string]string{
		"/data/snap/troupe/state /data/troupe/log":              "/data",
		"/data/troupe/state /data/troupe/log /data/snap/troupe": "/data/snap", // that log belongs to another tree
	} {
		e := volumes{named: "/data", files: files}.environment("host", []string{"ZOO_DATA_DIR=/data/snap"})
		e.ScriptLogDir = "/data"
		s, err := Read(e)
		if err != nil {
			t.Fatal(err)
		}
		if s.Config.DataLogDir != want {
			t.Errorf("with %s, the log is in %s, want %s", files, s.Config.DataLogDir, want)
		}
	}
}
