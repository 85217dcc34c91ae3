package config

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf8"
)

// write writes files into a new directory, and replaces @ in them by its path.
func write(t *testing.T, files map[string]string) string {
	t.Helper()
	dir, err := os.MkdirTemp("", "config") // not t.TempDir, whose long path would be abbreviated in error messages
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := os.RemoveAll(dir); err != nil {
			t.Error(err)
		}
	})
	for name, content := range files {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if utf8.ValidString(content) { // substitute only in text files, not in key stores
			content = strings.ReplaceAll(content, "@", dir)
		}
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func TestLoad_ReadsMyIDAndDynamicFile(t *testing.T) {
	const base = "dataDir=@/data\nclientPort=2181\n"
	const members = "server.5=localhost:2888:3888;2182\n"
	const dynamic = "dataDir=@/data\ndynamicConfigFile=@/zoo.dynamic\n"
	for _, c := range []struct {
		name             string
		cfg, myid, other string // file contents: zoo.cfg, myid and zoo.dynamic
		want             string // the expected differences from the base configuration
		err              string
	}{
		{name: "no myid", cfg: base},
		{name: "myid", cfg: base, myid: "254\n", want: "MyID: 254\n"},
		{name: "myid with blanks", cfg: base, myid: "\ufeff 7 \r\nrest", want: "MyID: 7\n"},
		{name: "myid beyond a byte", cfg: base, myid: "9223372036854775807", want: "MyID: 9223372036854775807\n"},
		{name: "myid 0", cfg: base, myid: "0"},
		{name: "myid below 0", cfg: base, myid: "-2", want: "MyID: -2\n"},
		{name: "myid beyond a long", cfg: base, myid: "9223372036854775808",
			err: "@/data/myid:1: myid=9223372036854775808: want a number up to 9223372036854775807"},
		{name: "myid of nobody", cfg: base, myid: "-1",
			err: "@/data/myid:1: myid=-1: the server id -1 is reserved: choose another id"},
		{name: "myid is a name", cfg: base, myid: "zoo one",
			err: "@/data/myid:1: myid=\"zoo one\": the myid file must contain only this server's numeric id"},
		{name: "myid is empty", cfg: base, myid: "\n",
			err: "@/data/myid:1: myid=\"\": the myid file must contain only this server's numeric id"},
		{name: "port from own line", cfg: "dataDir=@/data\n" + members, myid: "5", want: "ClientPort: 2182\nMyID: 5\n" +
			"Servers: [{ID:5 Host:localhost QuorumPort:2888 ElectionPort:3888 Role:participant ClientAddress: ClientPort:2182}]\n"},
		{name: "another's line", cfg: base + members, myid: "7", want: "MyID: 7\n" +
			"Servers: [{ID:5 Host:localhost QuorumPort:2888 ElectionPort:3888 Role:participant ClientAddress: ClientPort:2182}]\n" +
			"warning: @/zoo.cfg:3: server.5: myid says that this server is 7, which is not listed\n"},
		{name: "dynamic", cfg: dynamic, myid: "5", other: members + "version=100000000\n", want: "ClientPort: 2182\nMyID: 5\n" +
			"Servers: [{ID:5 Host:localhost QuorumPort:2888 ElectionPort:3888 Role:participant ClientAddress: ClientPort:2182}]\n" +
			"VersionedList: @/zoo.cfg.dynamic\nDynamicFile: @/zoo.dynamic\n"},
		{name: "dynamic and static", cfg: dynamic + members, other: members,
			err: "@/zoo.cfg:2: dynamicConfigFile=@/zoo.dynamic: " +
				"server, group and weight lines belong either in this file or in the dynamic configuration file, not in both"},
		{name: "dynamic with more than members", cfg: base + dynamic[len("dataDir=@/data\n"):], other: "tickTime=1\nweight.1=2\n",
			err: "@/zoo.dynamic:1: tickTime: a dynamic configuration file may contain only server, group and weight lines\n" +
				"@/zoo.dynamic:2: weight.1=2: there are no server.N lines"},
		{name: "several problems", cfg: "tickTime=x\n", err: "@/zoo.cfg:1: tickTime=x: want the length of a tick in milliseconds, from 1 to 107374182\n" +
			"@/zoo.cfg: dataDir: not set; it must name the data directory\n" +
			"@/zoo.cfg: clientPort: not set, so no client could connect; want a port, usually 2181"},
	} {
		t.Run(c.name, func(t *testing.T) {
			files := map[string]string{"zoo.cfg": c.cfg, "base.cfg": base}
			if c.myid != "" {
				files["data/myid"] = c.myid
			}
			if c.other != "" {
				files["zoo.dynamic"] = c.other
			}
			dir := write(t, files)
			got, warnings, err := Load(filepath.Join(dir, "zoo.cfg"))
			said := ""
			if err != nil {
				said = strings.ReplaceAll(err.Error(), dir, "@")
			}
			if said != c.err {
				t.Fatalf("got error\n%s\nwant\n%s", said, c.err)
			}
			if err != nil {
				return
			}
			from := defaults()
			from.DataDir, from.DataLogDir, from.ClientPort = dir+"/data", dir+"/data", 2181
			from.fillSessionTimeouts()
			if d := strings.ReplaceAll(describe(got, from)+describeWarnings(warnings), dir, "@"); d != c.want {
				t.Errorf("got\n%swant\n%s", d, c.want)
			}
		})
	}
}

func TestLoad_ReportsMissingFiles(t *testing.T) {
	dir := write(t, map[string]string{"zoo.cfg": "dataDir=@/data\nclientPort=1\ndynamicConfigFile=@/gone\n"})
	if _, _, err := Load(filepath.Join(dir, "absent.cfg")); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("error = %v, want fs.ErrNotExist", err)
	}
	var problems Problems
	if _, _, err := Load(filepath.Join(dir, "zoo.cfg")); !errors.As(err, &problems) || problems[0].Key != "dynamicConfigFile" {
		t.Errorf("error = %v, want a problem with dynamicConfigFile", err)
	}
	if _, _, err := Load(dir); err == nil {
		t.Error("Load of a directory succeeded, want an error")
	}
}

func TestLoad_DirectoriesAreAbsolute(t *testing.T) {
	dir := write(t, map[string]string{"zoo.cfg": "dataDir=data\ndataLogDir=./log\nclientPort=1\n"})
	t.Chdir(dir)
	c, _, err := Load("zoo.cfg")
	if err != nil {
		t.Fatal(err)
	}
	here, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	if c.StateDir() != filepath.Join(here, "data", "troupe") || c.LogDir() != filepath.Join(here, "log", "troupe") {
		t.Errorf("directories = %s and %s, want them below %s", c.StateDir(), c.LogDir(), here)
	}
}
