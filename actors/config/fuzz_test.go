package config

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// FuzzParse: no file makes the parser panic. Every refusal has a reason, on a line of its own, and accepted
// settings are within their limits.
func FuzzParse(f *testing.F) {
	paths, err := filepath.Glob("testdata/*/*.cfg")
	if err != nil || len(paths) == 0 {
		f.Fatalf("seed files = %v, %v; want at least one", paths, err)
	}
	for _, path := range paths {
		data, err := os.ReadFile(path)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(data)
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		c, warnings, err := Parse(bytes.NewReader(data), "zoo.cfg")
		for _, w := range warnings {
			if strings.ContainsAny(w.String(), "\n\r") || w.Line < 1 || w.Line > len(data)+1 {
				t.Errorf("warning %q has several lines, or the invalid line number %d", w, w.Line)
			}
		}
		if err != nil {
			checkRefusal(t, err)
			return
		}
		switch {
		case c.DataDir == "" || c.DataLogDir == "":
			t.Errorf("accepted a configuration without a data directory: %+v", c)
		case c.ClientPort < 0 || c.ClientPort > 65535:
			t.Errorf("accepted the invalid client port %d", c.ClientPort)
		case c.TickTime <= 0 || c.MinSessionTimeout <= 0 || c.MinSessionTimeout > c.MaxSessionTimeout:
			t.Errorf("accepted an invalid tickTime or session timeouts: %+v", c)
		case c.MaxSessionTimeout > (1<<31-1)*time.Millisecond:
			t.Errorf("accepted the session timeout %v, which overflows the protocol's 32 bits", c.MaxSessionTimeout)
		case c.MaxClientCnxns < 0 || c.MaxCnxns < 0 || c.GlobalOutstandingLimit < 1 || c.JuteMaxBuffer < 1 || c.SnapCount < 0 || c.SnapCount == 1:
			t.Errorf("accepted invalid limits: %+v", c)
		case len(c.Servers) > 0 && len(c.Voters()) == 0:
			t.Errorf("accepted a membership without voters: %+v", c.Servers)
		case c.Ensemble() && (c.InitLimit < 1 || c.SyncLimit < 1 || c.PeerTimeout > time.Duration(c.SyncLimit)*c.TickTime):
			t.Errorf("accepted an invalid initLimit, syncLimit or peerTimeout: %+v", c)
		case c.Ensemble() && c.QuorumTLS != nil && len(c.QuorumSecret) > 0:
			t.Error("accepted both quorum TLS and a quorum secret, want at most one")
		}
	})
}

func checkRefusal(t *testing.T, err error) {
	problems, ok := err.(Problems)
	if !ok {
		if !strings.HasPrefix(err.Error(), "read zoo.cfg: ") {
			t.Errorf("error = %v, want Problems or a read error", err)
		}
		return
	}
	if len(problems) == 0 {
		t.Error("the file was refused with an empty list of problems")
	}
	for _, p := range problems {
		if s := p.String(); p.Reason == "" || strings.ContainsAny(s, "\n\r") || !strings.HasPrefix(s, "zoo.cfg:") {
			t.Errorf("problem %q is not one line with a position and a reason", s)
		}
	}
}
