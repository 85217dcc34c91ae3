package wire

import (
	"strings"
	"testing"
)

func TestOpCode_HasNameAndWriteFlag(t *testing.T) {
	writes := map[OpCode]bool{OpCreate: true, OpCreate2: true, OpCreateContainer: true, OpCreateTTL: true, OpDelete: true,
		OpDeleteContainer: true, OpSetData: true, OpSetACL: true, OpCheck: true, OpMulti: true, OpReconfig: true,
		OpCreateSession: true, OpCloseSession: true, OpCheckNotExists: true, OpCheckStat: true, OpCreateIfNotExists: true, OpTryRemove: true,
		OpRemoveRecursive: true, OpRaiseVersions: true, OpMultiSetACL: true}
	names := map[string]OpCode{}
	allOps(func(op OpCode) {
		if op.IsWrite() != writes[op] {
			t.Errorf("%v.IsWrite() = %v, want the opposite", op, op.IsWrite())
		}
		if op.spec().newRequest != nil && strings.HasPrefix(op.String(), "op") {
			t.Errorf("%d has no name", op)
		}
		if other, taken := names[op.String()]; taken {
			t.Errorf("the opcodes %d and %d are both named %v, want distinct names", op, other, op)
		}
		names[op.String()] = op
	})
	if OpCode(999).String() != "op999" {
		t.Errorf("OpCode(999) prints as %v, want op999", OpCode(999))
	}
}

// TestOpCode_TableRowsAreComplete: every operation that clients may send has a request and a cost, and every write is
// in the audit log.
func TestOpCode_TableRowsAreComplete(t *testing.T) {
	unaudited := map[OpCode]string{OpCloseSession: "the audit log has the ephemerals that it deletes",
		OpCheckNotExists: "it changes nothing", OpCheckStat: "it changes nothing"}
	allOps(func(op OpCode) {
		q := NewRequest(op)
		if q == nil {
			if op.Access() != AccessRefused {
				t.Errorf("clients may send %v, which has no request", op)
			}
			return
		}
		if cost := Cost(q); cost < 0 || cost == 0 && !strings.HasPrefix(op.String(), "multi") && !strings.HasPrefix(op.String(), "setWatches") {
			t.Errorf("Cost(%v) = %d, want a positive cost", op, cost)
		}
		if op.IsWrite() && op.Access() == AccessGranted && op.Audited() == "" && unaudited[op] == "" {
			t.Errorf("%v changes the tree and is not in the audit log", op)
		}
		if op.Audited() != "" && !op.IsWrite() {
			t.Errorf("%v changes nothing and is in the audit log", op)
		}
	})
}

func TestErrorCode_EveryCodeHasAName(t *testing.T) {
	seen := map[string]bool{}
	for code := range errorNames {
		if s := code.Error(); s == "" || seen[s] {
			t.Errorf("error code %d has the empty or duplicate text %q", code, s)
		} else {
			seen[s] = true
		}
	}
	if s := ErrorCode(-999).Error(); s != "error -999" {
		t.Errorf("unknown error code prints as %q, want \"error -999\"", s)
	}
}

func TestCreateMode_PredicatesMatchZooKeeper(t *testing.T) {
	for m, want := range map[CreateMode][4]bool{ // valid, sequential, ephemeral, TTL
		-1: {}, ModePersistent: {true}, ModeEphemeral: {true, false, true}, ModePersistentSequential: {true, true},
		ModeEphemeralSequential: {true, true, true}, ModeContainer: {true}, ModeTTL: {true, false, false, true},
		ModeTTLSequential: {true, true, false, true}, 7: {},
	} {
		if got := [4]bool{m.Valid(), m.Sequential(), m.Ephemeral(), m.TTL()}; got != want {
			t.Errorf("%d: %v, want %v", m, got, want)
		}
	}
}

func TestIDs_FormatLikeZooKeeper(t *testing.T) {
	z := MakeZxid(5, 0x1a)
	if z.String() != "0x50000001a" || z.Epoch() != 5 || z.Counter() != 0x1a || Zxid(0).String() != "0x0" {
		t.Errorf("zxid = %v, epoch = %v, counter = %v; want 0x50000001a, 5, 26, and 0x0 for zxid 0", z, z.Epoch(), z.Counter())
	}
	if s := SessionID(-0x7f00000000000000); s.String() != "0x8100000000000000" {
		t.Errorf("session id prints as %v, want 0x8100000000000000", s)
	}
}
