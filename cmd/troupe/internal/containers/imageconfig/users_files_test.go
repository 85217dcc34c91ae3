package imageconfig

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/config"
)

// confDir is a configuration directory that outlives its containers.
type confDir struct {
	t      *testing.T
	dir    string
	mounts []string
}

func (c confDir) path(name string) string { return filepath.Join(c.dir, name) }

func (c confDir) write(name, text string) {
	require.NoError(c.t, os.WriteFile(c.path(name), []byte(text), 0o600))
}

func (c confDir) read(name string) string {
	text, err := os.ReadFile(c.path(name))
	require.NoError(c.t, err)
	return string(text)
}

// start writes the configuration of a container in which every credential has the same password.
func (c confDir) start(password string) *Setup {
	variables := strings.ReplaceAll(`ZOO_ENABLE_AUTH=yes ZOO_SERVER_USERS=app ZOO_SERVER_PASSWORDS=*
		ZOO_ENABLE_QUORUM_AUTH=yes ZOO_QUORUM_SERVER_USERS=p ZOO_QUORUM_SERVER_PASSWORDS=* ZOO_QUORUM_LEARNER_USER=p ZOO_QUORUM_LEARNER_PASSWORD=*
		ZOO_TLS_CLIENT_ENABLE=yes ZOO_TLS_CLIENT_KEYSTORE_FILE=/key.jks ZOO_TLS_CLIENT_KEYSTORE_PASSWORD=*`, "*", password)
	e := volumes{}.environment("host", append(strings.Fields(variables), "ZOO_CONF_DIR="+c.dir))
	e.MountPoints = c.mounts
	s, err := Read(e)
	require.NoError(c.t, err)
	require.NoError(c.t, s.WriteConfig())
	return s
}

var secretFiles = []string{jaasFile, "quorum-secret", "client-keystore"}

func TestWriteConfig_KeepsTheUsersFiles(t *testing.T) {
	for _, name := range append(secretFiles, javaEnvFile) {
		for situation, prepare := range map[string]func(c *confDir){
			"provided": func(c *confDir) { c.write(name, "mine=1\n") },
			"with a zoo.cfg": func(c *confDir) {
				c.write("zoo.cfg", "dataDir=/data\nquorumSecretFile="+c.path(name)+"\n")
				c.write(name, "mine=1\n")
			},
			"edited": func(c *confDir) {
				c.start("old")
				c.write(name, c.read(name)+"\n")
			},
			"a mounted copy of a generated file": func(c *confDir) {
				c.start("old")
				require.NoError(t, os.Remove(c.path(checksumsFile)))
				c.mounts = []string{c.path(name)}
			},
		} {
			c := &confDir{t: t, dir: t.TempDir()}
			prepare(c)
			want := c.read(name)
			for _, password := range []string{"first", "second"} {
				warnings := strings.Join(c.start(password).Warnings, "\n")
				if got := c.read(name); got != want {
					t.Errorf("%s, %s: the content is %q, want %q", name, situation, got, want)
				}
				if name != javaEnvFile && !strings.Contains(warnings, name+" is your own file") {
					t.Errorf("%s, %s: the warnings are %q, want one about the file", name, situation, warnings)
				}
			}
		}
	}
}

func TestWriteConfig_UpdatesGeneratedFiles(t *testing.T) {
	for situation, change := range map[string]func(c confDir){
		"unchanged":                 func(confDir) {},
		"beside a script's zoo.cfg": func(c confDir) { c.write("zoo.cfg", "dataDir=/data\n") },
		"truncated by a crash":      func(c confDir) { c.write(jaasFile, "") },
		"rotated during a rollback": func(c confDir) {
			checksums := c.read(checksumsFile)
			c.start("between")
			c.write(checksumsFile, checksums)
			c.start("between")
		},
	} {
		c, fresh := confDir{t: t, dir: t.TempDir()}, confDir{t: t, dir: t.TempDir()}
		c.start(`o"l\d`)
		change(c)
		c.start("new")
		fresh.start("new")
		for _, name := range secretFiles {
			if got, want := c.read(name), fresh.read(name); got != want {
				t.Errorf("%s, %s: the content is %q, want %q", name, situation, got, want)
			}
		}
	}
}

// The commands of 'docker exec' have only the files to go by.
func TestWriteConfig_NamesTheJAASFileBesideTheUsersJavaEnv(t *testing.T) {
	const heapSizes = "JVMFLAGS=-Xms8m\nSERVER_JVMFLAGS=-Xmx1g\nCLIENT_JVMFLAGS=-Xmx64m\n"
	for _, tc := range []struct{ javaEnv, server, client string }{
		{heapSizes, jaasFile, jaasFile},
		{"CLIENT_JVMFLAGS=" + jaasFlag + "$ZOOCFGDIR/own", jaasFile, "own"},
		{"JVMFLAGS=" + jaasFlag + "$ZOOCFGDIR/own", "own", "own"},
		{"JVMFLAGS=" + jaasFlag + "$ZOOCFGDIR/" + jaasFile, jaasFile, jaasFile},
	} {
		c := confDir{t: t, dir: t.TempDir()}
		c.write(javaEnvFile, tc.javaEnv)
		for _, password := range []string{"first", "second"} {
			warnings := strings.Join(c.start(password).Warnings, "\n")
			server, err := config.LoadPreview(c.path("zoo.cfg"), "", "")
			require.NoError(t, err)
			client := config.ClientSystemProperties(c.dir)["java.security.auth.login.config"]
			if server.JAASFile != c.path(tc.server) || client != c.path(tc.client) {
				t.Errorf("%q: the server reads %q and the client %q, want %s and %s", tc.javaEnv, server.JAASFile, client, tc.server, tc.client)
			}
			if strings.Contains(warnings, "in place of ZOO_SERVER_PASSWORDS") != (tc.server != jaasFile) {
				t.Errorf("%q: the warnings are %q, want one exactly if the variables' passwords do not count", tc.javaEnv, warnings)
			}
		}
	}
}

func TestUseTemporaryJAAS_KeepsTheUsersFile(t *testing.T) {
	tmp := confDir{t: t, dir: t.TempDir()}
	t.Setenv("TMPDIR", tmp.dir)
	tmp.write(jaasFile, "mine")
	s := read(t, map[string]string{"ZOO_ENABLE_AUTH": "yes", "ZOO_SERVER_USERS": "app", "ZOO_SERVER_PASSWORDS": "secret"})
	require.NoError(t, s.UseTemporaryJAAS())
	if own, used := tmp.read(jaasFile), tmp.read(filepath.Base(s.JAASFlag())); own != "mine" || !strings.Contains(used, "secret") {
		t.Errorf("the user's file has %q and the server's %q, want the old content and the variables' password", own, used)
	}
}

// Servers of two releases must derive the same secret during an upgrade.
func TestWriteConfig_QuorumSecretDoesNotDependOnTheVersionOfUnicode(t *testing.T) {
	c := confDir{t: t, dir: t.TempDir()}
	c.start("ü\U0001fae9")
	if got, want := c.read("quorum-secret"), "1622c1843471f6e46621367692d4fadb28be87474a56a65aa88336b06a3ce5dd\n"; got != want {
		t.Errorf("the secret is %q, want %q", got, want)
	}
}
