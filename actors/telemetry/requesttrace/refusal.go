package requesttrace

import (
	"fmt"
	"net/netip"
	"time"

	"troupe/wire"
)

// maxSeparateRefusals is how many refusals get their own line between two reads. Further ones share one line per reason.
const maxSeparateRefusals = 16

// Refusal is a connection that the server has ended before it had a session.
type Refusal struct {
	Client  netip.AddrPort // zero if unknown
	Session wire.SessionID // the one that the client has asked to resume, or 0
	Users   []string
	Result  wire.ErrorCode // what the client's library reports
	Latency time.Duration  // since the connect request; 0 if there was none
	Reason  string         // one of a fixed set of texts
}

// refusalKey identifies the refusals that share a line. Beyond maxSeparateRefusals, only the reason is set.
type refusalKey struct {
	address netip.Addr
	session wire.SessionID
	reason  string
}

// AddRefusal gives a refusal to the traces that select it. detail is called only if the refusal begins a line.
//
// Repetitions are counted in one line until the next read. That bounds a storm without the trace's budget, so a storm crowds
// out no request, and a flood of requests hides no refusal.
func (h *Hub) AddRefusal(r Refusal, detail func() string) {
	r.Client = netip.AddrPortFrom(r.Client.Addr().Unmap(), r.Client.Port())
	for _, t := range h.traces() {
		address := ""
		if t.Client != "" {
			address = r.Client.String()
		}
		if t.SelectsPath("") && t.SelectsOutcome(r.Result, r.Latency) && t.SelectsSession(r.Session, address, r.Users) {
			t.addRefusal(&r, detail)
		}
	}
}

func (t *Trace) addRefusal(r *Refusal, detail func() string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.ended {
		return
	}
	key := refusalKey{address: r.Client.Addr(), session: r.Session, reason: r.Reason}
	at, seen := t.refusals[key]
	if !seen && len(t.refusals) >= maxSeparateRefusals {
		key = refusalKey{reason: r.Reason}
		at, seen = t.refusals[key]
	}
	if seen {
		t.lines[at].Count++
		return
	}
	l := Line{Time: time.Now(), Session: key.session.String(), Op: OpConnect, Result: ResultName(r.Result), Count: 1, Detail: detail()}
	if key.address.IsValid() {
		l.Client = r.Client.String()
		l.Users = r.Users
	}
	if r.Latency > 0 {
		l.SetLatency(r.Latency)
	}
	if t.refusals == nil {
		t.refusals = make(map[refusalKey]int)
	}
	t.refusals[key] = len(t.lines)
	t.lines = append(t.lines, l)
	t.added++
}

// finishRefusals puts the counts into the details, and lets the next refusals begin new lines. The caller holds t.mu.
func (t *Trace) finishRefusals() {
	for key, at := range t.refusals {
		switch l := &t.lines[at]; {
		case l.Count == 1:
		case key.address.IsValid():
			l.Detail += fmt.Sprintf("; %d times from this address", l.Count)
		default:
			l.Detail += fmt.Sprintf("; %d times from any address", l.Count)
		}
	}
	clear(t.refusals)
}
