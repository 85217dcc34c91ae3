package peermsg

import (
	"encoding/hex"
	"math"
	"reflect"
	"testing"

	"troupe/wire"
)

// wideIDs are server ids that do not fit into the single byte that the first release sent.
var wideIDs = []wire.ServerID{0, 255, 256, 1001, math.MaxInt64, -2, -255, math.MinInt64}

func TestServerID_RoundTrip(t *testing.T) {
	p := NewPacker()
	for _, id := range append(wideIDs, wire.Nobody, 1, 254) {
		told := &Notification{State: Following, Leader: id}
		if got, err := UnpackMessage(p.PackMessage(nil, told)); err != nil || !reflect.DeepEqual(got, told) {
			t.Errorf("%+v came back as %+v, %v", told, got, err)
		}
		h := Hello{Server: id, Members: []Member{{id, true}, {3, false}}}
		if got, err := UnpackHello(p.PackHello(nil, &h)); err != nil || !reflect.DeepEqual(got, h) {
			t.Errorf("%+v came back as %+v, %v", h, got, err)
		}
	}
}

// Server ids from 1 to 254 must be encoded as in the first release, which supported no others.
func TestServerID_SmallIDsEncodeAsInFirstRelease(t *testing.T) {
	p := NewPacker()
	for leader, packed := range map[wire.ServerID]string{
		wire.Nobody: "010101000203000001", 1: "010101010203000001", 254: "010101ccfe0203000001",
	} {
		n := &Notification{State: Following, Voter: true, Leader: leader, CurrentEpoch: 2, LastZxid: 3, Electable: true}
		if got := hex.EncodeToString(p.PackMessage(nil, n)); got != packed {
			t.Errorf("leader %d: %s, want %s", leader, got, packed)
		}
	}
}

// TestJoinID_DiffersWhenTwoServersTryToFollowEachOther: if two servers try to join each other, their JoinIDs differ, and later attempts have higher ones.
func TestJoinID_DiffersWhenTwoServersTryToFollowEachOther(t *testing.T) {
	all := append(wideIDs, 1, 2, 254, 257, 1025)
	for _, a := range all {
		for _, b := range all {
			if a == b {
				continue
			}
			first := NewJoinAttemptID(a, b, 1<<40)
			if !first.IsForLearnerAndLeader(a, b) || first.IsForLearnerAndLeader(b, a) {
				t.Errorf("join id %#x does not identify the pair of servers %d and %d", first, a, b)
			}
			for _, c := range all {
				if later := NewJoinAttemptID(a, c, first+1<<8); later <= first {
					t.Errorf("join id %#x was followed by %#x, want a higher one", first, later)
				}
			}
		}
	}
	if got := NewJoinAttemptID(254, 3, 1<<40+7); got != 1<<40+254 {
		t.Errorf("join id = %#x, want 0x100000000fe", got)
	}
}
