package wire

import (
	"bytes"
	"encoding/hex"
	"errors"
	"fmt"
	"math/rand"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"troupe/wire/internal/wiretest"
)

func encodeRequest(r Request) []byte {
	var e Encoder
	e.EncodeRequest(r)
	return e.Bytes()
}

func unhex(t testing.TB, s string) []byte {
	t.Helper()
	b, err := hex.DecodeString(strings.Join(strings.Fields(s), ""))
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func TestRequest_RoundTrip(t *testing.T) {
	for _, want := range sampleRequests() {
		body := encodeRequest(want)
		got, err := DecodeRequest(want.Op(), body)
		if err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%v: %+v came back as %+v, %v", want.Op(), want, got, err)
		}
		if got, err := DecodeRequest(want.Op(), append(body, 1, 2, 3)); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%v: with extra bytes behind it, it is decoded as %+v, %v", want.Op(), got, err)
		}
		for n := range body {
			if _, err := DecodeRequest(want.Op(), body[:n]); !errors.Is(err, ErrShort) {
				t.Errorf("%v request cut to %d of %d bytes: got %v, want ErrShort", want.Op(), n, len(body), err)
			}
		}
	}
}

func TestSampleRequests_CoverEveryOperation(t *testing.T) {
	seen := map[OpCode]bool{}
	for _, r := range sampleRequests() {
		seen[r.Op()] = true
	}
	allOps(func(op OpCode) {
		empty := op.spec().newRequest
		if (empty != nil) != seen[op] {
			t.Errorf("%v has a request: %t, and a sample in sampleRequests: %t", op, empty != nil, seen[op])
		}
		if empty != nil && empty().Op() != op {
			t.Errorf("the empty request for %v has Op() = %v, want the same opcode", op, empty().Op())
		}
	})
}

// TestWithPaths_RewritesEveryPathOfRequest: WithPaths replaces every path of a request, and does not change the request
// itself.
func TestWithPaths_RewritesEveryPathOfRequest(t *testing.T) {
	path := regexp.MustCompile("[\x00-\x1f]/") // an encoded path follows its length prefix
	for _, q := range sampleRequests() {
		before, paths := fmt.Sprintf("%q", encodeRequest(q)), 0
		changed := WithPaths(q, func(string) string { paths++; return "|" })
		if got := string(encodeRequest(changed)); path.MatchString(got) || strings.Count(got, "|") != paths || changed.Op() != q.Op() {
			t.Errorf("%v: got %q, want all %d paths rewritten", q.Op(), got, paths)
		}
		if after := fmt.Sprintf("%q", encodeRequest(q)); after != before {
			t.Errorf("the original %v request changed from %s to %s", q.Op(), before, after)
		}
	}
}

func TestPathOf_ReturnsRequestPath(t *testing.T) {
	one, two := []Request{&Check{Path: "/c"}}, []Request{&Check{Path: "/c"}, &Delete{Path: "/d"}}
	for want, all := range map[string][]Request{
		"/a": {&Create{Kind: OpCreate, Path: "/a"}, &Sync{Path: "/a"}, &GetEphemerals{Prefix: "/a"}, &AddWatch{Path: "/a"}},
		"/c": {&Multi{Ops: one}},
		"":   {nil, &Ping{}, &Multi{Ops: two}, &Multi{}, &SetWatches{Data: []string{"/a", "/b"}}},
	} {
		for _, q := range all {
			if got := PathOf(q); got != want {
				t.Errorf("%T is about %q, want %q", q, got, want)
			}
		}
	}
	body := encodeRequest(&SetData{Path: "/abc", Data: make([]byte, 100)})
	for n, want := range map[int]string{0: "", 3: "", 7: "", 8: "/abc", 10: "/abc", 50: "/abc"} {
		if got := PathFromTruncatedBody(OpSetData, body[:n]); got != want {
			t.Errorf("%d bytes begin with %q, want %q", n, got, want)
		}
	}
	if got := PathFromTruncatedBody(999, body); got != "" {
		t.Errorf("PathFromTruncatedBody of an unknown operation = %q, want none", got)
	}
}

func TestRequest_RandomRoundTrip(t *testing.T) {
	m := generator{wiretest.Rand{Rand: rand.New(rand.NewSource(1))}}
	for range 20000 {
		want := m.request(false)
		got, err := DecodeRequest(want.Op(), encodeRequest(want))
		if err != nil || !reflect.DeepEqual(got, want) {
			t.Fatalf("%v: %+v came back as %+v, %v", want.Op(), want, got, err)
		}
	}
}

// TestRequest_BytesOnTheWire compares encoded requests with frames that ZooKeeper's clients send.
func TestRequest_BytesOnTheWire(t *testing.T) {
	for _, c := range []struct {
		xid  Xid
		req  Request
		want string
	}{
		{1, &Create{Kind: OpCreate, Path: "/zk", Data: []byte("hi"), ACL: OpenACL},
			`00000034 00000001 00000001 00000003 2f7a6b 00000002 6869
			 00000001 0000001f 00000005 776f726c64 00000006 616e796f6e65 00000000`},
		{2, &GetData{Path: "/zk", Watch: true}, "00000010 00000002 00000004 00000003 2f7a6b 01"},
		{3, &SetData{Path: "/zk", Version: -1}, "00000017 00000003 00000005 00000003 2f7a6b ffffffff ffffffff"},
		{XidPing, &Ping{}, "00000008 fffffffe 0000000b"},
		{XidAuth, &Auth{Scheme: "digest", Auth: []byte("a:b")},
			"0000001d fffffffc 00000064 00000000 00000006 646967657374 00000003 613a62"},
		{4, &Multi{Ops: []Request{&Delete{Path: "/a", Version: 7}}},
			`00000024 00000004 0000000e 00000002 00 ffffffff 00000002 2f61 00000007 ffffffff 01 ffffffff`},
		{5, &CloseSession{}, "00000008 00000005 fffffff5"},
	} {
		var e Encoder
		e.RequestFrame(c.xid, c.req)
		if want := unhex(t, c.want); !bytes.Equal(e.Bytes(), want) {
			t.Errorf("%v:\n got %x\nwant %x", c.req.Op(), e.Bytes(), want)
		}
	}
}

func TestDecodeRequest_RejectsUnknownOperations(t *testing.T) {
	for _, op := range []OpCode{OpNotification, 10, 50, 127, 128, 499, 508, 1000, -1, -2, -14, -15, -16, -100, 1<<31 - 1, -1 << 31} {
		r, err := DecodeRequest(op, make([]byte, 64))
		var unknown UnknownOp
		if r != nil || !errors.As(err, &unknown) || OpCode(unknown) != op || unknown.Error() == "" {
			t.Errorf("DecodeRequest(%d) = %v, %v; want UnknownOp with that opcode", op, r, err)
		}
	}
}

func TestDecodeRequest_HandlesNullPathsLikeZooKeeper(t *testing.T) {
	null := "ffffffff"
	for _, c := range []struct {
		op        OpCode
		rest      string
		malformed bool
	}{
		{OpCreate, "ffffffff 00000000 00000000", false}, {OpCreate2, "ffffffff 00000000 00000000", false},
		{OpCreateContainer, "ffffffff 00000000 00000000", false}, {OpDelete, "00000000", false},
		{OpExists, "00", true}, {OpGetData, "00", true}, {OpGetACL, "", true}, {OpGetChildren, "00", true},
		{OpGetChildren2, "00", true}, {OpGetAllChildrenNumber, "", true}, {OpCheckWatches, "00000001", false},
		{OpRemoveWatches, "00000001", false},
		{OpSetData, "ffffffff 00000000", false}, {OpSetACL, "00000000 00000000", false}, {OpCheck, "00000000", false},
		{OpSync, "", false}, {OpGetEphemerals, "", false}, {OpAddWatch, "00000000", false},
	} {
		r, err := DecodeRequest(c.op, unhex(t, null+c.rest))
		if (err != nil) != c.malformed {
			t.Errorf("%v with a null path: error %v, want an error: %t", c.op, err, c.malformed)
		}
		if c.op.IsWrite() && reflect.ValueOf(r).Elem().FieldByName("Path").String() != NullPath {
			t.Errorf("%v with a null path decoded as %+v, want NullPath", c.op, r)
		}
		if _, err := DecodeRequest(c.op, unhex(t, "fffffffe"+c.rest)); !errors.Is(err, ErrShort) {
			t.Errorf("%v with a path of length -2: error %v, want ErrShort", c.op, err)
		}
	}
}

// In a multi, the ACL of a create may be empty but not null. Only a createTTL may have a null ACL.
func TestDecodeRequest_RejectsNullACLInMulti(t *testing.T) {
	for _, c := range []struct {
		op      OpCode
		acl     string
		refused bool
	}{{OpCreate, "ffffffff", true}, {OpCreate2, "ffffffff", true}, {OpCreateContainer, "ffffffff", true},
		{OpCreate, "00000000", false}, {OpCreate, "fffffffe", false}, {OpCreateTTL, "ffffffff", false}} {
		member := fmt.Sprintf("%08x 00 ffffffff 00000002 2f61 00000000 %s 00000000", int32(c.op), c.acl)
		if c.op == OpCreateTTL {
			member += "0000000000000001"
		}
		_, err := DecodeRequest(OpMulti, unhex(t, member+"ffffffff 01 ffffffff"))
		if errors.Is(err, ErrNullACL) != c.refused || !c.refused && err != nil {
			t.Errorf("%v with the ACL %s: error %v, want ErrNullACL: %t", c.op, c.acl, err, c.refused)
		}
	}
}

// TestDecodeRequest_EarlierErrorInMultiTakesPrecedenceOverNullACL: a null ACL is not reported if ZooKeeper refuses the multi because
// of an earlier operation.
func TestDecodeRequest_EarlierErrorInMultiTakesPrecedenceOverNullACL(t *testing.T) {
	read, remove := &GetData{Path: "/a"}, &Delete{Path: "/a"}
	for _, c := range []struct {
		before []Request
		first  bool
	}{{nil, true}, {[]Request{remove}, true}, {[]Request{read}, true}, {[]Request{read, remove}, false}, {[]Request{remove, read}, false},
		{[]Request{&Create{Kind: OpCreate, Mode: 7}}, false}, {[]Request{&Create{Kind: OpCreate2, Mode: ModeTTL}}, false}} {
		var e Encoder
		for _, op := range c.before {
			e.multiHeader(op.Op(), false, -1)
			op.encode(&e)
		}
		body := append(e.Bytes(), unhex(t, "00000001 00 ffffffff 00000002 2f61 00000000 ffffffff 00000000 ffffffff 01 ffffffff")...)
		if _, err := DecodeRequest(OpMulti, body); errors.Is(err, ErrNullACL) != c.first {
			t.Errorf("null ACL after %+v: got %v, want ErrNullACL = %t", c.before, err, c.first)
		}
	}
}

func TestDecodeRequest_AcceptsOnlyWellFormedACLs(t *testing.T) {
	create := func(acl string) error {
		_, err := DecodeRequest(OpCreate, unhex(t, "00000002 2f61 ffffffff"+acl+"00000000"))
		return err
	}
	world, anyone := "00000005 776f726c64", "00000006 616e796f6e65"
	for acl, fine := range map[string]bool{
		"00000000": true, "ffffffff": true, "80000000": true, // no entries: decoding succeeds, and evaluation rejects the ACL
		"00000001 0000001f" + world + anyone:                   true,
		"00000001 0000001f" + world + "ffffffff":               true, // a null id: decoding succeeds, and evaluation rejects the ACL
		"00000001 0000001f" + "ffffffff" + anyone:              true,
		"00000001 0000001f" + "00000004 61757468" + "ffffffff": true,
		"00000002 0000001f" + world + anyone:                   false,
	} {
		if err := create(acl); (err == nil) != fine {
			t.Errorf("ACL %s: error = %v, want success = %v", acl, err, fine)
		}
	}
}

func TestDecodeRequest_AcceptsOnlyWellFormedMultis(t *testing.T) {
	end := "ffffffff 01 ffffffff"
	for _, c := range []struct {
		body string
		ops  int // the expected number of operations; negative if the multi is malformed
	}{
		{end, 0}, {"00000001 01 00000000", 0}, {"00000001 ff 00000000 junk"[:20], 0},
		{"0000000d 00 00000000 00000000 00000001" + end, 1},                     // the err field of a multi header is ignored
		{"0000000d 00 ffffffff 00000000 00000001", -1},                          // the terminating header is missing
		{"0000000d 00 ffffffff 00000000 000000", -1},                            // truncated
		{"ffffffff 00 ffffffff" + end, -1},                                      // a terminating header without the done flag
		{"0000000e 00 ffffffff" + end + end, -1},                                // a multi in a multi
		{"00000007 00 ffffffff 00000000 00000000 00000000" + end, -1},           // setACL is not allowed in a multi
		{"00000003 00 ffffffff 00000000 00" + end, -1},                          // exists is not allowed in a multi
		{"0000000c 00 ffffffff 00000000 00" + end, -1},                          // getChildren2 is not allowed in a multi
		{"fffffff6 00 ffffffff 00000000 00000000" + end, -1},                    // createSession is not allowed in a multi
		{"00000014 00 ffffffff 00000000 0000000000000000 0000000000000000", -1}, // deleteContainer is not allowed in a multi
	} {
		r, err := DecodeRequest(OpMulti, unhex(t, c.body))
		switch {
		case c.ops < 0 && err == nil:
			t.Errorf("%s decodes as %+v, want an error", c.body, r)
		case c.ops >= 0 && (err != nil || len(r.(*Multi).Ops) != c.ops):
			t.Errorf("%s decodes as %+v, %v; want %d operations", c.body, r, err, c.ops)
		}
	}
}

func TestDecoder_ReplacesInvalidUTF8(t *testing.T) {
	d := NewDecoder([]byte{0, 0, 0, 3, 'a', 0xff, 'b'})
	if s := d.String(); s != "a\uFFFDb" || d.Err() != nil || d.Left() != 0 {
		t.Errorf("decoded %q, %v; want the invalid byte replaced by U+FFFD, and no input left", s, d.Err())
	}
}

func TestDecoder_KeepsFirstError(t *testing.T) {
	d := NewDecoder([]byte{0, 0, 0, 9, 1, 2, 3})
	d.Buffer()
	first := d.Err()
	if first == nil || d.Int32() != 0 || d.Int64() != 0 || d.Bool() || d.String() != "" || d.Strings() != nil ||
		d.Count(1) != 0 || d.Err() != first || d.Left() != 0 || len(d.Rest()) != 0 {
		t.Errorf("the decoder's first error %v became %v, or it kept reading", first, d.Err())
	}
}

// TestDecoder_BuffersAliasFrame: a decoded buffer is a part of the frame, and appending to it does not overwrite
// what follows there.
func TestDecoder_BuffersAliasFrame(t *testing.T) {
	frame := []byte{0, 0, 0, 1, 'a', 0, 0, 0, 1, 'b'}
	d := NewDecoder(frame)
	a := d.Buffer()
	_ = append(a, 'x', 'x', 'x', 'x')
	if b := d.Buffer(); string(b) != "b" || &a[0] != &frame[4] {
		t.Errorf("second buffer = %q, want \"b\", and the first buffer to alias the frame", b)
	}
}

func TestEncoder_PrefixesFramesWithLength(t *testing.T) {
	e := NewEncoder(make([]byte, 0, 4))
	e.RequestFrame(1, &Ping{})
	outer := e.BeginFrame()
	e.RequestFrame(2, &Ping{})
	e.EndFrame(outer)
	want := "00000008 00000001 0000000b 0000000c 00000008 00000002 0000000b"
	if !bytes.Equal(e.Bytes(), unhex(t, want)) || e.Len() != 28 {
		t.Errorf("frames = %x, want %s", e.Bytes(), want)
	}
	e.Reset()
	if e.Len() != 0 {
		t.Errorf("Len after Reset = %d, want 0", e.Len())
	}
}

func TestCreate_WithoutKindIsTheOperationOfItsMode(t *testing.T) {
	frame := func(r *Create) string {
		var e Encoder
		e.RequestFrame(1, r)
		e.RequestFrame(2, &Multi{Ops: []Request{r}})
		return string(e.Bytes())
	}
	for mode, kind := range map[CreateMode]OpCode{ModePersistent: OpCreate, ModeEphemeralSequential: OpCreate, ModeContainer: OpCreateContainer, ModeTTL: OpCreateTTL} {
		if got, want := frame(&Create{Path: "/a", Mode: mode, TTL: 5}), frame(&Create{Kind: kind, Path: "/a", Mode: mode, TTL: 5}); got != want {
			t.Errorf("mode %v: sent %q, want %q", mode, got, want)
		}
	}
}
