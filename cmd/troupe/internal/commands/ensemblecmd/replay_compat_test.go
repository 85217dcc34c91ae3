//go:build integration

package ensemblecmd

import (
	"bytes"
	endian "encoding/binary"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"troupe/actors/telemetry/version"
	"troupe/bench/tests/servertest"
	"troupe/wire"
	"troupe/wire/schema"
)

// Records written by a release must produce the same tree in every later release. The test applies the same random
// records, some malformed, with the current and the released code, and compares the results.
func TestReleasedBinary_AppliesRecordsIdentically(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	old := servertest.ReleasedSource(t, firstRelease)
	source, err := os.ReadFile(filepath.Join("testdata", "apply", "main.go"))
	if err != nil {
		t.Fatal(err)
	}
	// Adapt the helper program's source to the old release, which has other package paths, and other names for one
	// field and one method.
	const oldModule = `"troupe`
	module := `"` + version.Module
	source = []byte(strings.NewReplacer(
		module+`/actors/data/tree/znode"`, oldModule+`/actors/tree/znode"`,
		module+`/wire/schema"`, `schema `+oldModule+`/wire"`,
		module+`/`, oldModule+`/`,
		"r.DecodeErr", "r.Malformed",
		"t.ApplyTxn", "t.Perform").Replace(string(source)))
	dir := filepath.Join(old, "cmd", "apply")
	if err := os.MkdirAll(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "main.go"), source, 0o644); err != nil {
		t.Fatal(err)
	}
	here, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	var programs [2]string
	for i, in := range []string{dir, filepath.Join(here, "testdata", "apply")} {
		programs[i], err = servertest.Compile(t.Context(), in, ".", filepath.Join(t.TempDir(), "apply"))
		if err != nil {
			t.Fatal(err)
		}
	}
	seeds := uint64(8)
	if servertest.LongTestsEnabled() {
		seeds = 20
	}
	for seed := range seeds {
		g := &requests{Rand: rand.New(rand.NewPCG(seed, 1))}
		records, packed := g.history(3000)
		var said [2][][]byte
		for i, program := range programs {
			cmd := exec.Command(program)
			cmd.Stdin = bytes.NewReader(packed)
			out, err := cmd.Output()
			if err != nil {
				t.Fatal(err)
			}
			said[i] = bytes.Split(out, []byte("\n"))
		}
		for i, r := range records {
			then, now := said[0][i], said[1][i]
			digest, _, _ := bytes.Cut(then, []byte(" "))
			// The current version rejects more requests as malformed, and its leader never logs them. So the error
			// codes may differ, but neither version may change the tree.
			malformed := bytes.Equal(now, fmt.Appendf(nil, "%s %d false", digest, wire.MarshallingError))
			if !bytes.Equal(then, now) && !malformed {
				t.Fatalf("seed %d, record %d: the result of %v %q is %s (digest, error, bug), but %s in commit %s", seed, i, r.Op, r.Body, now, then, firstRelease)
			}
		}
	}
}

// requests generates random client requests on a small set of paths.
type requests struct{ *rand.Rand }

func choose[T any](g *requests, from ...T) T { return from[g.IntN(len(from))] }

func (g *requests) path() string {
	if g.IntN(12) == 0 {
		return choose(g, "", "/", "a", "/a/", "//", "/a//b", "/a/.", "/a/..", "/a\x00b", "/\ufffe", "/\u0085", "/zookeeper",
			"/zookeeper/config", "/zookeeper/quota")
	}
	path := choose(g, "", "", "", "", "/zookeeper/quota")
	for range choose(g, 1, 1, 1, 2, 2, 3) {
		path += choose(g, "/a", "/b", "/c")
	}
	return path + choose(g, "", "", "", "", "", "", "", "", "/zookeeper_limits", "/zookeeper_stats")
}

func (g *requests) version() int32 { return choose[int32](g, -1, -1, -1, 0, 1, 2, -2) }

func (g *requests) data() []byte {
	return choose(g, nil, []byte{}, []byte("some data"), []byte("count=3,bytes=90"),
		[]byte("count=-1,bytes=-1=;byteHardLimit=50;countHardLimit=4"), make([]byte, 60))
}

func (g *requests) acl() []wire.ACL {
	if g.IntN(4) > 0 {
		return wire.OpenACL
	}
	var acl []wire.ACL
	for range choose(g, 1, 1, 1, 1, 0, 2, 3) {
		id := choose(g, [2]string{"world", "anyone"}, [2]string{"world", "anyone"}, [2]string{"world", "anyone"},
			[2]string{"world", "x"}, [2]string{"auth", ""},
			[2]string{"digest", "jo:1"}, [2]string{"digest", "jo"}, [2]string{"ip", "127.0.0.1"}, [2]string{"ip", "127.0.0.0/8"}, [2]string{"ip", "::1"},
			[2]string{"ip", "0.0.0.0/0"}, [2]string{"ip", "fe80::/10"}, [2]string{"ip", "1.2.3"}, [2]string{"x509", "CN=jo"},
			[2]string{"super", ""}, [2]string{"", ""})
		acl = append(acl, wire.ACL{Perms: choose[wire.Perm](g, 31, 31, 31, 1, 0, 4, 63, -1), ID: wire.ID{Scheme: id[0], ID: id[1]}})
	}
	return acl
}

func (g *requests) one() wire.Request {
	switch g.IntN(9) {
	case 0, 1, 2, 3:
		return &wire.Create{Kind: choose(g, wire.OpCreate, wire.OpCreate, wire.OpCreate2, wire.OpCreateContainer, wire.OpCreateTTL), Path: g.path(),
			Data: g.data(), ACL: g.acl(), Mode: wire.CreateMode(g.IntN(9) - 1), TTL: choose[int64](g, 0, 1, 1000, -1, 1<<40)}
	case 4, 5:
		return &wire.Delete{Path: g.path(), Version: g.version()}
	case 6:
		return &wire.Check{Path: g.path(), Version: g.version()}
	case 7:
		return &wire.SetACL{Path: g.path(), ACL: g.acl(), Version: g.version()}
	}
	return &wire.SetData{Path: g.path(), Data: g.data(), Version: g.version()}
}

func (g *requests) any() wire.Request {
	switch g.IntN(60) {
	case 0, 1, 2, 3, 4, 5, 10, 11, 12, 13:
		m := &wire.Multi{}
		for range g.IntN(5) {
			if q := g.one(); q.Op() != wire.OpSetACL { // setACL is not allowed in a multi
				m.Ops = append(m.Ops, q)
			}
		}
		return m
	case 6:
		return &wire.CreateSession{Timeout: 4000, Password: g.data()}
	case 7:
		if g.IntN(4) == 0 {
			return &wire.CloseSession{}
		}
	case 8:
		return &wire.DeleteContainer{Path: g.path(), Czxid: wire.Zxid(g.IntN(3000)), Mtime: int64(g.IntN(3000))}
	case 9:
		return &wire.Reconfig{Joining: "server.4=h:1:2"}
	}
	return g.one()
}

// history returns n random WAL records as a leader of the old release writes them, both decoded and encoded.
func (g *requests) history(n int) (records []*schema.Record, packed []byte) {
	p := schema.NewPacker()
	for i := range n {
		q := g.any()
		if i < 3 {
			q = &wire.CreateSession{Timeout: 4000}
		}
		var e wire.Encoder
		e.EncodeRequest(q)
		r := &schema.Record{Zxid: wire.Zxid(i + 1), ClusterVersion: schema.ClusterVersionFirst, Op: q.Op(), Time: int64(i),
			Session: wire.SessionID(1 + g.IntN(3)), Cxid: wire.Xid(i),
			Flags: schema.RecordFlags(g.IntN(8)), Auth: []wire.ID{{Scheme: "ip", ID: choose(g, "127.0.0.1", "0:0:0:0:0:0:0:1")}}, Body: e.Bytes()}
		if i < 3 {
			r.Session = wire.SessionID(i + 1)
		} else {
			g.damage(r)
		}
		if g.IntN(2) == 0 {
			r.Auth = append(r.Auth, choose(g, wire.ID{Scheme: "digest", ID: "jo:1"}, wire.ID{Scheme: "super"}))
		}
		if q.Op() == wire.OpDeleteContainer && g.IntN(2) == 0 {
			r.Session = 0
		}
		b := p.PackRecord(nil, r)
		packed = append(endian.BigEndian.AppendUint32(packed, uint32(len(b))), b...)
		records = append(records, r)
	}
	return records, packed
}

// damage makes some requests malformed: truncated, too long, or with a changed byte.
func (g *requests) damage(r *schema.Record) {
	if len(r.Body) == 0 || g.IntN(8) > 0 {
		return
	}
	switch g.IntN(4) {
	case 0:
		r.Body = r.Body[:g.IntN(len(r.Body))]
	case 1:
		r.Body = fmt.Append(r.Body, "more")
	default:
		r.Body[g.IntN(len(r.Body))] = choose[byte](g, 0, 1, 0xff, 0x7f, byte(g.IntN(256)))
	}
}
