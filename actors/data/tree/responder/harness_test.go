package responder

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"troupe/actors/data/tree/watch"
	"troupe/actors/data/tree/znode"
	"troupe/wire"
	"troupe/wire/schema"
)

// harness is a Responder under test. Its methods play the leader and the sessions, and record what each connection
// receives.
type harness struct {
	testing.TB
	*Responder
	zxid       wire.Zxid
	generation schema.SessionGeneration
	sent       map[watch.ConnID][]string
	flags      schema.RecordFlags // record flags that the harness sets on the records it commits
}

func newHarness(t testing.TB) *harness {
	return &harness{TB: t, Responder: New(znode.New(), 0, ""), sent: map[watch.ConnID][]string{}}
}

// collect records the messages for the connections, as text.
func (r *harness) collect() {
	r.Flush(func(id watch.ConnID, m any) {
		switch m := m.(type) {
		case *Attached:
			r.sent[id] = append(r.sent[id], fmt.Sprintf("welcome to %v, %d ms", m.Session, m.Timeout))
		case *Deliver:
			for i := range m.Replies {
				r.sent[id] = append(r.sent[id], show(&m.Replies[i]))
			}
		case *NeedsProposal:
			r.sent[id] = append(r.sent[id], "tried")
		case *Ended:
			how := "ended: "
			if m.Expired {
				how = "expired: "
			}
			r.sent[id] = append(r.sent[id], how+m.Reason)
		}
	})
}

func show(p *wire.Reply) string {
	s := fmt.Sprintf("%d@%d", p.Xid, int64(p.Zxid))
	if p.Err != wire.OK {
		s += " " + p.Err.Error()
	}
	switch b := p.Body.(type) {
	case *wire.WatchEvent:
		return fmt.Sprintf("event %d %s", b.Type, b.Path)
	case *wire.PathReply:
		s += " " + b.Path
	case *wire.DataReply:
		s += fmt.Sprintf(" %q v%d", b.Data, b.Stat.Version)
	case *wire.StatReply:
		s += fmt.Sprintf(" v%d", b.Stat.Version)
	case *wire.NamesReply:
		s += fmt.Sprint(" ", slices.Sorted(slices.Values(b.Names)))
	case *wire.NamesStatReply:
		s += fmt.Sprint(" ", slices.Sorted(slices.Values(b.Names)), b.Stat.NumChildren)
	case *wire.ChildrenReply:
		var all []string // child lists are unordered
		for i, name := range b.Names {
			if len(b.Stats) > 0 {
				name += fmt.Sprint(" v", b.Stats[i].Version)
			}
			if len(b.Data) > 0 {
				name += fmt.Sprintf(" %q", b.Data[i])
			}
			all = append(all, name)
		}
		slices.Sort(all)
		s += fmt.Sprint(" ", all, b.Stat.NumChildren)
	case *wire.PathsReply:
		var all []string
		for _, l := range b.Lists {
			for _, name := range l.Names {
				all = append(all, l.Below+name)
			}
		}
		slices.Sort(all)
		s += fmt.Sprint(" ", all)
	case *wire.CountReply:
		s += fmt.Sprint(" ", b.Count)
	case *wire.ACLReply:
		s += fmt.Sprint(" ", b.ACL)
	case *wire.WhoAmIReply:
		s += fmt.Sprint(" ", b.Clients)
	case *wire.MultiReadReply:
		s += showResults(b.Results)
	case *wire.MultiReply:
		s += showResults(b.Results)
	}
	return s
}

func showResults(all []wire.Result) (s string) {
	for _, r := range all {
		s += fmt.Sprintf(" [%v %v]", r.Op, r.Err)
	}
	return s
}

// expect checks that a connection has received exactly the wanted messages since the last call.
func (r *harness) expect(id watch.ConnID, want ...string) {
	r.Helper()
	r.collect()
	got := r.sent[id]
	r.sent[id] = nil
	if !slices.Equal(got, want) {
		r.Errorf("connection %d got\n\t%s\nnot\n\t%s", id, strings.Join(got, "\n\t"), strings.Join(want, "\n\t"))
	}
}

// commit applies a request of a connection, as a record that the leader has committed.
func (r *harness) commit(id watch.ConnID, xid wire.Xid, q wire.Request) {
	r.Helper()
	r.zxid++
	rec := &schema.Record{Zxid: r.zxid, ClusterVersion: schema.MaxClusterVersion, Op: q.Op(), Time: int64(r.zxid), Cxid: xid, Request: q,
		Flags: r.flags | schema.FlagExtendedTypes}
	if cn := r.table.conns[id]; cn != nil {
		rec.Session, rec.SessionGeneration, rec.Auth = cn.session, cn.generation, cn.auth
	}
	r.Apply(rec)
}

var local = []wire.ID{{Scheme: "ip", ID: "127.0.0.1"}}

// connect attaches a connection to a session, which is created if it does not exist.
func (r *harness) connect(id watch.ConnID, session wire.SessionID, auth ...wire.ID) {
	r.Helper()
	_, known := r.tree.Session(session)
	r.generation++
	r.Attach(&Attach{Conn: id, Session: session, Generation: r.generation, Auth: append(slices.Clone(local), auth...), IsNew: !known})
	if !known {
		r.expect(id)
		r.commit(id, 0, &wire.CreateSession{Timeout: 4000, Password: []byte("secret")})
	}
	r.expect(id, fmt.Sprintf("welcome to %v, 4000 ms", session))
}

// ask submits reads on behalf of a connection.
func (r *harness) ask(id watch.ConnID, items ...QueuedRequest) {
	cn := r.table.conns[id]
	var auth []wire.ID
	if cn != nil {
		auth = cn.auth
	}
	r.HandleRequests(&Requests{Conn: id, Auth: auth, Items: items})
}

// read returns a read request that must wait until the given number of earlier writes and syncs have been answered.
func read(xid wire.Xid, after uint64, q wire.Request) QueuedRequest {
	return QueuedRequest{Xid: xid, PrecedingWrites: after, Request: q}
}

func get(path string) *wire.GetData     { return &wire.GetData{Path: path} }
func watched(path string) *wire.GetData { return &wire.GetData{Path: path, Watch: true} }

func create(path, data string) *wire.Create {
	return &wire.Create{Kind: wire.OpCreate, Path: path, Data: []byte(data), ACL: wire.OpenACL}
}

func set(path, data string) *wire.SetData {
	return &wire.SetData{Path: path, Data: []byte(data), Version: -1}
}

func ephemeral(path string) *wire.Create {
	q := create(path, "")
	q.Mode = wire.ModeEphemeral
	return q
}
