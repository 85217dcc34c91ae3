package production

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"troupe/bench/chaos"
	"troupe/bench/clients"
	"troupe/bench/cmd/chaos/internal/operator"
	"troupe/bench/internal/mesh"
	"troupe/bench/servers"
	"troupe/wire"
	"troupe/wire/client"
)

const (
	LedgerPath     = "/chaos-ledger"
	ledgerSlots    = 8
	ledgerInterval = 200 * time.Millisecond
	// ledgerPoints is the number of latest writes that the ledger remembers.
	ledgerPoints = 1000
	// requestOverhead is room for the paths and headers of a request with the largest value.
	requestOverhead = 128
)

// CreatorACL gives all permissions to the authenticated user who creates a znode, and none to anybody else.
var CreatorACL = []wire.ACL{{Perms: wire.PermAll, ID: wire.ID{Scheme: "auth"}}}

// Ledger is an authenticated client whose znodes are a function of the number of its writes. So the state that a
// restore must produce is known for each acknowledged zxid, without a history.
//
// Write n is a multi that raises the version of LedgerPath to n, and sets one of its children to value(n).
type Ledger struct {
	MaxValueBytes int

	mu     sync.Mutex
	points []LedgerPoint // the oldest first
}

// LedgerPoint is an acknowledged write.
type LedgerPoint struct {
	Number int32
	Zxid   wire.Zxid
	At     time.Time
}

func slotPath(n int32) string { return fmt.Sprintf("%s/%d", LedgerPath, n%ledgerSlots) }

// value returns the data of write n. They are incompressible, so that they fill the log.
func (l *Ledger) value(n int32) []byte {
	if n <= 0 {
		return nil
	}
	rnd := rand.New(rand.NewPCG(uint64(n), 0))
	const meanOfLargest = 16 << 10 // what the largest values add to the mean size, whatever their size
	if rnd.IntN(l.MaxValueBytes) < meanOfLargest {
		return operator.RandomBytes(rnd, l.MaxValueBytes)
	}
	return operator.RandomBytes(rnd, rnd.IntN(1<<rnd.IntN(18)))
}

// write keeps writing until ctx ends. It returns an error if the servers refuse a write, or have lost one.
func (l *Ledger) write(ctx context.Context, e *mesh.Ensemble) error {
	for first := 0; servers.Sleep(ctx, ledgerInterval) == nil; first++ {
		conn, err := operator.DialAs(ctx, operator.AppUser+":"+operator.AppPassword, e.Addrs(first)...)
		if err != nil {
			continue // a fault; the run checks that writes resume after it
		}
		err = l.writeInSession(ctx, conn)
		disconnected := conn.Err() != nil
		operator.CloseSession(ctx, conn)
		switch _, isViolation := errors.AsType[*violationError](err); {
		case isViolation:
			return err
		case ctx.Err() != nil, disconnected, errors.Is(err, client.ErrConnectionLost), errors.Is(err, wire.SessionExpired):
		case errors.Is(err, wire.BadVersion), errors.Is(err, wire.NodeExists): // a write of the previous session was still in flight
		default:
			return fmt.Errorf("the ledger: %w", err)
		}
	}
	return nil
}

func (l *Ledger) writeInSession(ctx context.Context, conn *client.Conn) error {
	if err := conn.Sync(ctx, "/"); err != nil {
		return err
	}
	_, stat, err := conn.Get(ctx, LedgerPath, false)
	if errors.Is(err, wire.NoNode) {
		creates := []wire.Request{&wire.Create{Kind: wire.OpCreate, Path: LedgerPath, ACL: CreatorACL}}
		for n := range int32(ledgerSlots) {
			creates = append(creates, &wire.Create{Kind: wire.OpCreate, Path: slotPath(n), ACL: CreatorACL})
		}
		_, err = conn.Multi(ctx, creates...)
	}
	if err != nil {
		return err
	}
	if last := l.Latest(); stat.Version < last.Number {
		return Violated(chaos.CheckPresent, "%s has %d writes, but write %d was acknowledged at zxid %v", conn.Server(), stat.Version, last.Number, last.Zxid)
	}
	for n := stat.Version + 1; ; n++ {
		results, err := conn.Multi(ctx, &wire.SetData{Path: LedgerPath, Version: n - 1},
			&wire.SetData{Path: slotPath(n), Data: l.value(n), Version: client.AnyVersion})
		if err != nil {
			return err
		}
		l.record(LedgerPoint{Number: n, Zxid: results[0].Body.(*wire.StatReply).Stat.Mzxid, At: time.Now()})
		if err := servers.Sleep(ctx, ledgerInterval); err != nil {
			return err
		}
	}
}

func (l *Ledger) record(p LedgerPoint) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.points = append(l.points[max(0, len(l.points)+1-ledgerPoints):], p)
}

// Rewind forgets all writes but the one to which the ensemble was restored.
func (l *Ledger) Rewind(to LedgerPoint) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.points = []LedgerPoint{to}
}

func (l *Ledger) Latest() LedgerPoint {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.points) == 0 {
		return LedgerPoint{}
	}
	return l.points[len(l.points)-1]
}

// Since returns the writes that were acknowledged after a time.
func (l *Ledger) Since(t time.Time) []LedgerPoint {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(l.points), func(p LedgerPoint) bool { return p.At.Before(t) })
}

// Compare returns an error unless a tree has exactly the ledger's state after a write.
func (l *Ledger) Compare(tree clients.Tree, want LedgerPoint) error {
	if root := tree[LedgerPath].Stat; root.Version != want.Number || root.Mzxid != want.Zxid {
		return fmt.Errorf("the last write is number %d at zxid %v, want number %d at zxid %v", root.Version, root.Mzxid, want.Number, want.Zxid)
	}
	for n := max(1, want.Number-ledgerSlots+1); n <= want.Number; n++ {
		switch slot := tree[slotPath(n)]; {
		case slot.Data != string(l.value(n)):
			return fmt.Errorf("%s does not have the data of write %d", slotPath(n), n)
		case !strings.Contains(slot.ACL, operator.AppUser+":"):
			return fmt.Errorf("%s has the ACL %q, want that of its creator", slotPath(n), slot.ACL)
		}
	}
	return nil
}
