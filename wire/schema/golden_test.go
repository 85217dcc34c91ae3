package schema

import (
	"encoding/hex"
	"math"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"troupe/wire"
)

// goldens returns the values whose encodings are in testdata, by file and name. The files of a released format
// never change, since servers read what older versions have written.
func goldens() map[string]map[string]any {
	open, empty, two := wire.OpenACL, []wire.ACL{}, sampleACL
	return map[string]map[string]any{
		"record.1": {
			"plain": &Record{Zxid: 1, ClusterVersion: 1, Op: wire.OpCreate, Time: 1700000000000, Session: 0x100000000000001, SessionGeneration: 1,
				Cxid: 1, Auth: []wire.ID{{Scheme: "ip", ID: "127.0.0.1"}}, Body: []byte("body")},
			"full": &Record{Zxid: wire.MakeZxid(7, 9), ClusterVersion: 255, Op: wire.OpMulti, Time: 1<<62 + 1, Session: -2, SessionGeneration: 7<<32 | 3,
				Cxid: math.MinInt32, Flags: FlagSkipACL | FlagEnforceQuota | FlagExtendedTypes,
				Auth: []wire.ID{{Scheme: "super", ID: ""}, {Scheme: "digest", ID: "jo:aGFzaA=="}}, Body: []byte(strings.Repeat("b", 300))},
			"leader's own": &Record{Zxid: math.MaxUint64, Op: wire.OpCloseSession, Body: []byte{}},
			"null body":    &Record{Zxid: 2, ClusterVersion: 1, Op: wire.OpReconfig, Time: -1},
		},
		"znode.1": {
			"root": &Znode{Data: []byte{}, ACL: &open},
			"ephemeral": &Znode{Data: []byte("data"), ACL: &two, Czxid: wire.MakeZxid(1, 2), Mzxid: wire.MakeZxid(1, 3),
				Pzxid: wire.MakeZxid(1, 2), Ctime: 1700000000000, Mtime: 1700000000001, Version: 1, Aversion: -1,
				Kind: wire.Ephemeral, OwnerOrTTL: -0x7fffffffffffffff},
			"container": &Znode{ACL: &open, Czxid: 5, Mzxid: 5, Pzxid: 9, ChildrenCreated: 3, Kind: wire.Container},
			"TTL": &Znode{Data: []byte(strings.Repeat("x", 300)), ACL: &empty, Czxid: math.MaxUint64, Version: math.MinInt32,
				ChildrenCreated: math.MaxInt32, Kind: wire.TTL, OwnerOrTTL: 1<<40 - 1},
		},
		"session.1": {
			"plain":       &Session{30000, []byte("0123456789abcdef")},
			"longest":     &Session{math.MaxInt32, []byte{}},
			"no password": &Session{0, nil},
		},
	}
}

func TestEncodings_MatchGoldenFiles(t *testing.T) {
	for file, values := range goldens() {
		kind, _, _ := strings.Cut(file, ".")
		lines := readGolden(t, file)
		if len(lines) != len(values) {
			t.Errorf("%s has %d lines, want %d, one per value", file, len(lines), len(values))
		}
		for name, want := range values {
			old := lines[name]
			if got := encode(want); hex.EncodeToString(got) != hex.EncodeToString(old) {
				t.Errorf("%s, %s is encoded as\n%x, the file has\n%x", file, name, got, old)
			}
			if got, err := unpackers[kind](old); err != nil || !reflect.DeepEqual(got, want) {
				t.Errorf("%s, %s decodes as %+v, %v; want %+v", file, name, got, err, want)
			}
		}
	}
}

func encode(v any) []byte {
	p := NewPacker()
	switch v := v.(type) {
	case *Record:
		return p.PackRecord(nil, v)
	case *Znode:
		return p.PackZnode(nil, v)
	case *Session:
		return p.PackSession(nil, v)
	}
	panic("no packer for this")
}

// readGolden reads lines of name, colon and hexadecimal digits.
func readGolden(t *testing.T, file string) map[string][]byte {
	text, err := os.ReadFile(filepath.Join("testdata", file))
	if err != nil {
		t.Fatal(err)
	}
	lines := make(map[string][]byte)
	for line := range strings.Lines(string(text)) {
		name, digits, _ := strings.Cut(strings.TrimSpace(line), ": ")
		lines[name], err = hex.DecodeString(digits)
		if err != nil {
			t.Fatal(err)
		}
	}
	return lines
}
