package zkpackage

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/config"
)

// newMachine returns a root with the files of Debian's package, after some more commands.
func newMachine(t *testing.T, commands string) string {
	cmd := exec.Command("sh", "-ec", `mkdir -p var/lib/dpkg/info var/lib/zookeeper var/lib/troupe etc/zookeeper/conf_example etc/alternatives etc/troupe srv
printf '%s\n' /. /etc /etc/zookeeper /etc/zookeeper/conf_example /var /var/lib /var/lib/zookeeper >var/lib/dpkg/info/zookeeper.list
ln -s $PWD/etc/zookeeper/conf_example etc/alternatives/zookeeper-conf
ln -s $PWD/etc/alternatives/zookeeper-conf etc/zookeeper/conf
ln -s $PWD/etc/zookeeper/conf/myid var/lib/zookeeper/myid
`+commands)
	cmd.Dir = t.TempDir()
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return cmd.Dir
}

func TestControlling_FollowsEveryLink(t *testing.T) {
	const data, conf, volume = "/var/lib/zookeeper", "/etc/zookeeper", "mv var/lib/zookeeper srv/zk; ln -s ../../srv/zk var/lib/zookeeper"
	for name, c := range map[string]struct{ commands, path, want string }{
		"the data directory":           {path: data, want: data},
		"a new directory in it":        {path: data + "/new/troupe", want: data},
		"a longer name":                {path: data + "-troupe"},
		"Troupe's directory":           {path: "/var/lib/troupe/myid"},
		"a copied link":                {commands: "cp -P var/lib/zookeeper/myid var/lib/troupe", path: "/var/lib/troupe/myid", want: conf},
		"a relative link":              {commands: "ln -s ../zookeeper/conf/jaas.conf etc/troupe", path: "/etc/troupe/jaas.conf", want: conf},
		"a link that leads out again":  {commands: "ln -s $PWD/srv/key.pem etc/zookeeper/conf/", path: conf + "/conf/key.pem", want: conf},
		"the target of that link":      {commands: "ln -s $PWD/srv/key.pem etc/zookeeper/conf/", path: "/srv/key.pem"},
		"the directory's other name":   {commands: volume, path: "/srv/zk/troupe", want: data},
		"its neighbor on the volume":   {commands: volume, path: "/srv/troupe"},
		"a loop":                       {commands: "ln -s loop srv/loop", path: "/srv/loop"},
		"removed, and not purged":      {commands: "echo /etc >var/lib/dpkg/info/zookeeper.list", path: data, want: data},
		"no package":                   {commands: "rm var/lib/dpkg/info/*", path: data},
		"only a package of the client": {commands: "cd var/lib/dpkg/info; mv zookeeper.list libzookeeper-java.list", path: data},
	} {
		t.Run(name, func(t *testing.T) {
			root := newMachine(t, c.commands)
			if got, _ := installedIn(root).Controlling(root + c.path); strings.TrimPrefix(got.Path, root) != c.want {
				t.Errorf("%s is controlled by %+v, want %q", c.path, got, c.want)
			}
		})
	}
}

func TestWarnings_NameEachPathOnce(t *testing.T) {
	root := newMachine(t, `cd etc/zookeeper/conf
echo 1 >myid
echo 'server.1=127.0.0.1:1:2;3' >members
echo 'Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_app="a"; };' >jaas.conf`)
	path := root + "/etc/troupe/zoo.cfg"
	paths := []string{"/var/lib/zookeeper", "/var/lib/zookeeper/myid", "/etc/zookeeper/conf/members", "/etc/zookeeper/conf/jaas.conf"}
	require.NoError(t, os.WriteFile(path, []byte("dataDir="+root+paths[0]+"\ndynamicConfigFile="+root+paths[2]+"\njava.security.auth.login.config="+root+paths[3]), 0o644))
	c, _, err := config.Load(path)
	require.NoError(t, err)
	got := installedIn(root).Warnings(&c)
	if len(got) != len(paths) {
		t.Fatalf("got %q, want a warning for each of %q", got, paths)
	}
	for i, want := range paths {
		if !strings.Contains(got[i], "needs "+root+want+",") {
			t.Errorf("got %q, want a warning of %s", got[i], want)
		}
	}
}
