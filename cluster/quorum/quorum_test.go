package quorum

import (
	"cmp"
	"math/rand"
	"testing"

	"troupe/wire"
	"troupe/wire/peermsg"
)

// TestMajority_MatchesBruteForce compares Committed with its definition: the highest zxid that more than half of the
// voters have acknowledged.
func TestMajority_MatchesBruteForce(t *testing.T) {
	rnd := rand.New(rand.NewSource(1))
	for range 2000 {
		n := 1 + rnd.Intn(9)
		m := Majority{}
		acked := map[wire.ServerID]wire.Zxid{}
		votes := map[wire.ServerID]bool{}
		for id := wire.ServerID(1); id <= wire.ServerID(n); id++ {
			m.Voters = append(m.Voters, id)
			if rnd.Intn(4) > 0 {
				acked[id] = wire.Zxid(rnd.Intn(6))
			}
			votes[id] = rnd.Intn(2) == 0
		}
		acked[200], votes[200] = 100, true // server 200 is not a voter, so it must not count
		if got, want := m.Committed(acked), brute(m.Voters, acked); got != want {
			t.Fatalf("%d voters, acks %v: committed %v, want %v", n, acked, got, want)
		}
		yes := 0
		for _, v := range m.Voters {
			if votes[v] {
				yes++
			}
		}
		if got := m.IsQuorum(votes); got != (2*yes > n) {
			t.Fatalf("IsQuorum with %d of %d votes = %v, want %v", yes, n, got, !got)
		}
	}
}

func brute(voters []wire.ServerID, acked map[wire.ServerID]wire.Zxid) (best wire.Zxid) {
	for z := wire.Zxid(0); z <= 10; z++ {
		n := 0
		for _, v := range voters {
			if acked[v] >= z {
				n++
			}
		}
		if 2*n > len(voters) {
			best = z
		}
	}
	return best
}

// TestCompare_OrdersByEpochThenZxid: a log with a record ranks above an empty log, whatever their epochs.
func TestCompare_OrdersByEpochThenZxid(t *testing.T) {
	order := []peermsg.LogPosition{{}, {CurrentEpoch: 9}, {CurrentEpoch: 1, LastZxid: 8}, {CurrentEpoch: 1, LastZxid: 9}, {CurrentEpoch: 2, LastZxid: 3}}
	for i, a := range order {
		for j, b := range order {
			if got := ComparePositions(a, b); got != cmp.Compare(i, j) {
				t.Errorf("ComparePositions(%+v, %+v) = %d, want %d", a, b, got, cmp.Compare(i, j))
			}
		}
	}
}
