package peermsg

import (
	"bytes"
	"encoding/hex"
	"errors"
	"reflect"
	"strings"
	"testing"

	"troupe/wire"
)

func sampleHello() Hello {
	return Hello{Server: 3, ProcessID: 1 << 63, ClusterID: "e-1", Members: []Member{{1, true}, {2, true}, {254, false}},
		LinkVersions:    VersionRange{1, 2},
		MaxMessageBytes: 64 << 20, Nonce: 7, EchoedNonce: 1<<64 - 1, Address: "a:1", ConfigVersion: 9, QuorumGroups: "group.1=1:2\n",
		SharedSettings: []Setting{{"a", "b"}, {"c", ""}}, DataImported: true, OptionalLink: true,
		StoredData: DataSummary{"e-2", 1<<33 + 5, 6, 1 << 41}, Leaderless: true, Restore: RestorePoint{"r-1", 1 << 40}, StaticMembership: true,
		File:           ConfigFile{Lines: "server.1=a:1:2\n", HasStoredRules: true},
		SplitBrainInfo: &SplitBrainInfo{Server: 3, ClusterID: "e-1", EpochHistory: EpochHistory{{1, 1<<64 - 1}}, Members: []string{"a:1"}}}
}

func TestHello_RoundTrip(t *testing.T) {
	for _, h := range []Hello{{}, sampleHello()} {
		got, err := UnpackHello(NewPacker().PackHello(nil, &h))
		if err != nil || !reflect.DeepEqual(got, h) {
			t.Errorf("%+v came back as %+v, %v", h, got, err)
		}
	}
}

// A release must be able to decode a Hello to which a later release has appended fields.
func TestHello_IgnoresFieldsOfLaterReleases(t *testing.T) {
	h := sampleHello()
	b := NewPacker().PackHello(nil, &h)
	b[2]++ // increase the array length by one
	got, err := UnpackHello(append(b, 0xc4, 2, 1, 2))
	if err != nil || !reflect.DeepEqual(got, h) {
		t.Errorf("got %+v, %v, want no error and %+v", got, err, h)
	}
}

func TestHello_OfAnOlderReleaseIsRecognized(t *testing.T) {
	first, _ := hex.DecodeString("9e01ccfe05a165960101cc8000ccfe01010101010101090708")
	if _, err := UnpackHello(first); !errors.Is(err, ErrShortHello) {
		t.Errorf("error = %v, want ErrShortHello", err)
	}
}

// TestHello_RejectsMalformedInput: a Hello is refused if it is too short or too long, or if its lengths are wrong.
func TestHello_RejectsMalformedInput(t *testing.T) {
	h := sampleHello()
	b := NewPacker().PackHello(nil, &h)
	for n := range b {
		if _, err := UnpackHello(b[:n]); err == nil {
			t.Errorf("a Hello truncated to %d of %d bytes was accepted, want an error", n, len(b))
		}
	}
	long := sampleHello()
	long.ClusterID = strings.Repeat("e", maxClusterIDBytes+1)
	for name, bad := range map[string][]byte{
		"more":          append(bytes.Clone(b), 0),
		"huge":          make([]byte, MaxHelloBytes+1),
		"other format":  bytes.Replace(b, []byte{b[2], 1}, []byte{b[2], 2}, 1),
		"half a member": bytes.Replace(b, []byte{0x96, 1, 1}, []byte{0x95, 1, 1}, 1),
		"long ensemble": NewPacker().PackHello(nil, &long),
		"a long string": {0x9e, 1, 1, 1, 0xdb, 0xff, 0xff, 0xff, 0xff},
	} {
		if _, err := UnpackHello(bad); err == nil {
			t.Errorf("UnpackHello accepted the malformed input %s", name)
		}
	}
	if _, err := UnpackHello([]byte{0x9e, 1, 1, 1, 0xdb, 0xff, 0xff, 0xff, 0xff}); !errors.Is(err, wire.ErrShort) {
		t.Errorf("got %v, want ErrShort", err)
	}
}

func FuzzHello(f *testing.F) {
	h := sampleHello()
	f.Add(NewPacker().PackHello(nil, &h))
	f.Add([]byte{0x9e, 1, 1, 1, 0xdb, 0xff, 0xff, 0xff, 0xff})
	f.Fuzz(func(t *testing.T, b []byte) {
		h, err := UnpackHello(b)
		if err != nil {
			return
		}
		if again, err := UnpackHello(NewPacker().PackHello(nil, &h)); err != nil || !reflect.DeepEqual(again, h) {
			t.Errorf("%+v came back as %+v, %v", h, again, err)
		}
	})
}
