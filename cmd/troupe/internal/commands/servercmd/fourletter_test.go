//go:build integration

package servercmd

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/wait"
	"troupe/cmd/troupe/internal/commands/cmdtest"
	"troupe/wire"
	"troupe/wire/client"
)

// TestServer_AnswersEveryFourLetterWord sends every four-letter word to a server that has one client. Connection counts
// in the replies may include connections of earlier words that the server has not closed yet.
func TestServer_AnswersEveryFourLetterWord(t *testing.T) {
	t.Parallel()
	s := cmdtest.Foreground(t, "maxSessionTimeout=600000") // a long session timeout, so that no pings appear in the request counts
	ctx, o := wait.WithTimeout(t, cmdtest.Timeout), cmdtest.OptionsOf(s.Addr)
	o.SessionTimeout = 10 * time.Minute
	c, err := client.Dial(ctx, o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Abandon)
	if _, err := c.Create(ctx, "/e", []byte("x"), wire.OpenACL, wire.ModeEphemeral); err != nil {
		t.Fatal(err)
	}
	if _, _, err := c.Get(ctx, "/e", true); err != nil {
		t.Fatal(err)
	}
	id := c.SessionID().String()
	_, port, _ := strings.Cut(s.Addr, ":")
	for word, pattern := range map[string]string{
		"ruok": `^imok$`,
		"stat": `^Zookeeper version: \d+\.\d+\.\d+-\S+, built on .*\nClients:\n( /127\.0\.0\.1:\d+\[[01]\]\(queued=\d+,recved=\d+,sent=\d+\)\n){2,}\nLatency min/avg/max: \d+/\d+\.\d+/\d+\nReceived: \d+\nSent: \d+\nConnections: [2-9]\nOutstanding: 0\nZxid: 0x2\nMode: standalone\nNode count: 6\n$`,
		"srvr": `^Zookeeper version: \d+\.\d+\.\d+-\S+, built on .*\nLatency min(.*\n){6}Mode: standalone\nNode count: 6\n$`,
		"mntr": `^zk_version\t3\.9\.6-(.*\n)+zk_server_state\tstandalone\n(.*\n)*zk_num_alive_connections\t[2-9]\n`,
		"conf": `^clientPort=` + port + `\n`,
		"cons": `(?m)^ /127\.0\.0\.1:\d+\[1\]\(queued=0,recved=\d+,sent=\d+,sid=` + id +
			`,lop=GETD,est=\d+,to=600000,lcxid=0x2,lzxid=0x2,lresp=\d+,llat=\d+,minlat=\d+,avglat=\d+,maxlat=\d+\)\n(.*\n)*\n$`,
		"dump": `^SessionTracker dump:\nSession Sets \(1\)/\(1\):\n1 expire at .*:\n\t` + id +
			`\nephemeral nodes dump:\nSessions with Ephemerals \(1\):\n` + id + `:\n\t/e\n`,
		"envi": `^Environment:\nzookeeper\.version=3\.9\.6-(.*\n)+java\.version=`,
		"isro": `^rw$`,
		"dirs": `^datadir_size: [1-9]\d*\nlogdir_size: [1-9]\d*\n$`,
		"wchs": `^1 connections watching 1 paths\nTotal watches:1\n$`,
		"wchc": `^` + id + `\n\t/e\n\n$`,
		"wchp": `^/e\n\t` + id + `\n\n$`,
		"hash": `^2: -?\d+\n$`,
		"gtmk": `^306$`,
		"none": `^$`,
	} {
		wait.NoError(t, func() error { // retry, because the server may count a reply only after the client has received it
			if answer, err := s.FourLetterWord(ctx, word); err != nil || !regexp.MustCompile(pattern).MatchString(answer) {
				return fmt.Errorf("%s: %v\n%s\nwant %s", word, err, answer, pattern)
			}
			return nil
		})
	}
	for _, e := range [][2]string{{"stmk\x00\x00\x00\x00\x00\x00\x01\xff", "511"}, {"gtmk", "511"},
		{"crst", "Connection stats reset.\n"}, {"srst", "Server stats reset.\n"}} {
		if answer, err := s.FourLetterWord(ctx, e[0]); err != nil || answer != e[1] {
			t.Errorf("%q = %q, %v, want %q", e[0], answer, err, e[1])
		}
	}
	if answer, err := s.FourLetterWord(ctx, "cons"); err != nil || !strings.Contains(answer, "recved=0,sent=0,sid="+id) {
		t.Errorf("cons after crst = %q, %v; want the connection's counters reset to 0", answer, err)
	}
}

func TestServer_RefusesFourLetterWordsOutsideWhitelist(t *testing.T) {
	t.Parallel()
	s := cmdtest.Foreground(t, "4lw.commands.whitelist=srvr,ruok")
	for word, want := range map[string]string{"ruok": "imok", "dump": "dump is not executed because it is not in the whitelist.\n"} {
		if answer, err := s.FourLetterWord(wait.WithTimeout(t, cmdtest.Timeout), word); err != nil || answer != want {
			t.Errorf("%s = %q, %v, want %q", word, answer, err, want)
		}
	}
}
