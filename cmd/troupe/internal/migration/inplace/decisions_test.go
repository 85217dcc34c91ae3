//go:build integration

package inplace

import (
	"cmp"
	"crypto/tls"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/config"
	"troupe/actors/security/tlsserver"
	"troupe/actors/sys/proc"
	"troupe/cluster/membership"
	"troupe/wire/peermsg"
)

func TestReport_NamesTheNextStep(t *testing.T) {
	at := func(host string, stage Stage, mode string) Machine {
		return Machine{Host: host, IsLocal: host == "here", Stage: stage, OldMode: mode}
	}
	for _, c := range []struct {
		machines []Machine
		want     string // "" if it is not safe
	}{
		{[]Machine{at("a", ToDo, "leader"), at("b", ToDo, "follower"), at("here", ToDo, "follower")}, "on here (server 0): prepare"},
		{[]Machine{at("here", Prepared, "leader"), at("a", Done, "follower"), at("b", ToDo, "observer")}, "on b (server 0): prepare"},
		{[]Machine{at("here", Prepared, "leader"), at("a", Done, "follower")}, "on here (server 0): switch"},
		{[]Machine{at("here", Done, "leader"), at("a", Done, "follower")}, "on any machine: cutover"},
		{[]Machine{at("here", NotReady, ""), at("a", TakenOver, "")}, "retire"},
		{[]Machine{at("here", Prepared, "follower"), at("a", NotReady, ""), at("b", ToDo, "leader")}, ""},
		{[]Machine{at("here", Done, "follower"), at("a", Done, "follower")}, ""},
	} {
		r := newReport(c.machines, commands{prepare: "prepare", switchServers: "switch", cutover: "cutover", retireOld: "retire"})
		if !strings.Contains(r.Next, c.want) || (len(r.Problems) > 0) != (c.want == "") {
			t.Errorf("got %#v, want the next step %q", r, c.want)
		}
	}
}

func TestMemberLines_AvoidZooKeepersPorts(t *testing.T) {
	for old, want := range map[string]string{
		"server.1=0.0.0.0:2888:3888;2181\nserver.2=b:2888:3888:observer": "server.1=0.0.0.0:2889:3888:participant;0.0.0.0:2181 server.2=b:2889:3888:observer follow=self:2888",
		"server.1=a:2881:2883\nserver.2=a:2882:2884":                     "server.1=a:2885:2883:participant server.2=a:2886:2884:participant follow=a:2881,a:2882",
	} {
		members, err := membership.ParseServers(old)
		require.NoError(t, err)
		if got := strings.Join(memberLines(members, defaultQuorumOffset(members), "self"), " "); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}

func TestClosedConfig_GivesATLSOnlyServerNoPlaintextPort(t *testing.T) {
	r := &record{ClosedPort: 2282, ClosedIsTLS: true}
	got := strings.Join(shownSettings(closedConfig("secureClientPort = 2281\nmetricsProvider.httpPort=7000\nadmin.enableServer=true", r, true)), " ")
	const want = "secureClientPortAddress=127.0.0.1 secureClientPort=2282 admin.enableServer=false leaderConnectDelayDuringRetryMs=1000 " +
		"authProvider.x509=org.apache.zookeeper.server.auth.X509AuthenticationProvider"
	if got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

func TestAdminAddress_OpensNothingThatWasClosed(t *testing.T) {
	const all, local, inner = "0.0.0.0", "127.0.0.1", "192.0.2.1"
	mutualTLS := func(c *config.Config) {
		c.Secure.Port = 2281
		c.Secure.ClientAuth = tls.RequireAndVerifyClientCert
	}
	for name, c := range map[string]struct {
		change         func(*config.Config)
		plaintext, old string
		hadNoPort      bool
		want           string
	}{
		"the defaults":                 {want: all},
		"no admin server":              {hadNoPort: true, old: all, want: local},
		"an address of its own":        {old: inner, want: inner},
		"clients on one network":       {plaintext: inner, want: inner},
		"already on loopback":          {plaintext: inner, old: local, want: local},
		"plaintext beside mTLS":        {change: mutualTLS, want: all},
		"local plaintext beside mTLS":  {change: mutualTLS, plaintext: local, want: local},
		"the same, with a set address": {change: mutualTLS, plaintext: local, old: all, want: local},
		"only mTLS":                    {change: func(c *config.Config) { mutualTLS(c); c.Secure.Only = true }, want: local},
		"HTTPS without certificates": {plaintext: local, want: local,
			change: func(c *config.Config) { mutualTLS(c); c.Admin.HTTPS = &tlsserver.HTTPS{Only: true} }},
		"HTTPS with certificates": {plaintext: local, want: all,
			change: func(c *config.Config) { mutualTLS(c); c.Admin.HTTPS = &tlsserver.HTTPS{Only: true, NeedCert: true} }},
	} {
		cfg := config.Default()
		cfg.ClientAddress = c.plaintext
		if c.change != nil {
			c.change(&cfg)
		}
		got, warns := adminAddress(c.old, adminHost(&cfg), !c.hadNoPort)
		if wantWarning := !c.hadNoPort && c.want != cmp.Or(c.old, all); got != c.want || warns != wantWarning {
			t.Errorf("%s: got %s with a warning: %t; want %s and %t", name, got, warns, c.want, wantWarning)
		}
	}
}

func TestDefaultLines_AllowTheWordsOfTheRunningRelease(t *testing.T) {
	for version, want := range map[string]string{"3.9.6": "whitelist=srvr", "3.4.14": "stmk,wchs"} {
		if got := strings.Join(defaultLines(nil, version), " "); !strings.HasSuffix(got, want) {
			t.Errorf("%s: got %q, want %s", version, got, want)
		}
	}
}

func TestVolumeLeft_NamesOnlyAVolumeThatTheDataLeave(t *testing.T) {
	mounts := []proc.Mount{{Point: "/data/zk", Device: "8:3"}, {Point: "/", Device: "8:1"}, {Point: "/data", Device: "8:2"}, {Point: "/bound", Device: "8:3"}}
	for _, c := range []struct{ from, to, want string }{
		{from: "/data/zk/version-2", to: "/data/zk-troupe", want: "/data/zk"},
		{from: "/data/zk/version-2", to: "/data/zk/new"},
		{from: "/data/zk/version-2", to: "/bound"},
		{from: "/data/other/version-2", to: "/var/lib/troupe", want: "/data"},
		{from: "/data/other/version-2", to: "/data/other-troupe"},
		{from: "/var/lib/zookeeper/version-2", to: "/data/troupe"},
	} {
		if got := volumeLeft(mounts, c.from, c.to); got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

func TestNeeds_AMillionSmallZnodes(t *testing.T) {
	const plenty, little = 1024 * mebibyte, 350 * mebibyte
	for free, want := range map[resources]string{{memory: plenty, disk: plenty}: "", {memory: little, disk: plenty}: "memory", {memory: plenty, disk: little}: "disk"} {
		got := strings.Join(needs(1e6, 100*mebibyte).shortages(free, "/data"), "")
		if !strings.Contains(got, want) || (got == "") != (want == "") {
			t.Errorf("with %+v, got %q, want a shortage of %q", free, got, want)
		}
	}
}

func TestMachine_IsDoneOnlyWhenBothServersAreInPlace(t *testing.T) {
	for _, c := range []struct {
		follows, hasPorts bool
		oldMode           string
		want              Stage
	}{
		{follows: true, hasPorts: true, oldMode: "follower", want: Done},
		{hasPorts: true, oldMode: "follower", want: NotReady},
		{follows: true, oldMode: "follower", want: NotReady},
		{follows: true, hasPorts: true, want: NotReady},
	} {
		progress := peermsg.InPlaceProgress{HasClientPorts: c.hasPorts, OldServerMode: c.oldMode}
		if got := new(Machine).withTroupe(c.follows, progress).Stage; got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

func TestNewestFileBytes_EstimatesTheLatestSnapshot(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.Mkdir(dir+"/version-2", 0o755))
	for i, c := range []struct {
		name       string
		size, want int64
	}{
		{name: "snapshot.f", size: 30, want: 30},
		{name: "snapshot.10", size: 20, want: 20},
		{name: "snapshot.11.gz", size: 10, want: 40},
	} {
		path := filepath.Join(dir, "version-2", c.name)
		require.NoError(t, os.WriteFile(path, make([]byte, c.size), 0o644))
		require.NoError(t, os.Chtimes(path, time.Time{}, time.Unix(int64(i+1), 0)))
		if got := newestFileBytes(dir, "snapshot.*"); got != c.want {
			t.Errorf("after %s, got %d bytes, want %d", c.name, got, c.want)
		}
	}
}
