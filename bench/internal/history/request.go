package history

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"troupe/wire"
	"troupe/wire/client"
)

// request returns the ZooKeeper request that performs the operation.
func (o *Op) request() wire.Request {
	switch o.Kind {
	case Read, StaleRead, ReadGroupMember:
		return &wire.GetData{Path: o.Path}
	case Write, PipelinedWrite, WriteWatched, QuotaWrite:
		return &wire.SetData{Path: o.Path, Data: []byte(o.Value), Version: client.AnyVersion}
	case CompareAndSet, Increment:
		return &wire.SetData{Path: o.Path, Data: []byte(o.Value), Version: o.ExpectedVersion}
	case Create, PipelinedCreate, QuotaCreate, CreateWatched:
		return o.create(wire.ModePersistent)
	case CreateSequential, JournalCreate:
		return o.create(wire.ModePersistentSequential)
	case JournalMulti:
		return o.journalMultiRequest()
	case ReadWholeGroup:
		return o.groupReadRequest()
	case ReadLists:
		return o.listReadRequest()
	case ListAppend:
		return o.listAppendRequest()
	case QuotaList, JournalList:
		return &wire.GetChildren{Path: o.Path, WithStat: true}
	case SetACL:
		return &wire.SetACL{Path: o.Path, ACL: NamedACLs[o.Value], Version: client.AnyVersion}
	case CreateTTL, CreateContainer:
		return o.createExpiring()
	case CreateInContainer:
		return o.create(wire.ModePersistent)
	case CreateEphemeral:
		return o.create(wire.ModeEphemeral)
	case QuotaDelete, DeleteWatched, DeleteInContainer:
		return &wire.Delete{Path: o.Path, Version: client.AnyVersion}
	case CleanupDelete:
		m := &wire.Multi{}
		for _, p := range o.cleanupPaths() {
			m.Ops = append(m.Ops, &wire.Delete{Path: p, Version: client.AnyVersion})
		}
		return m
	case AtomicGroupWrite, FailingMulti:
		return o.transaction()
	case LockGuardedWrite:
		return o.guardedWriteRequest()
	case AddWatch:
		return &wire.AddWatch{Path: o.Path, Mode: persistentWatchModes[o.Value]}
	case Watch, ReadWatched:
		if o.Value == WatchChildren {
			return &wire.GetChildren{Path: o.Path, WithStat: true, Watch: o.Kind == Watch}
		}
		return &wire.Exists{Path: o.Path, Watch: o.Kind == Watch}
	case ReadEphemeral, ReadTTL:
		return &wire.Exists{Path: o.Path}
	case Close:
		return &wire.CloseSession{}
	}
	panic(fmt.Sprintf("%s is an event and has no request", o.Kind))
}

func (o *Op) create(mode wire.CreateMode) wire.Request {
	acl := wire.OpenACL
	if o.Kind == Create && len(o.Path)%2 == 0 { // about half of the created znodes get a different ACL
		acl = append(acl[:1:1], wire.ACL{Perms: wire.PermRead, ID: wire.ID{Scheme: "ip", ID: "127.0.0.1"}})
	}
	return &wire.Create{Kind: wire.OpCreate2, Path: o.Path, Data: []byte(o.Value), ACL: acl, Mode: mode}
}

// recordReply sets the operation's results from its reply.
func (o *Op) recordReply(r *client.Reply) error {
	o.ReplyZxid = max(r.Zxid, 0)
	body, err := r.Body()
	switch b := body.(type) {
	case *wire.DataReply:
		o.Result = string(b.Data)
		o.recordStat(&b.Stat)
	case *wire.StatReply:
		o.recordStat(&b.Stat)
	case *wire.PathStatReply:
		o.Result = b.Path
		o.recordStat(&b.Stat)
	case *wire.NamesStatReply:
		o.Version, o.Zxid, o.Czxid = b.Stat.Cversion, b.Stat.Pzxid, b.Stat.Czxid
		if o.Kind == QuotaList || o.Kind == JournalList {
			o.Result = strings.Join(b.Names, " ")
		}
	case *wire.MultiReply:
		err = o.recordMultiResults(b.Results)
	}
	o.setOutcome(err)
	return err
}

// recordStat copies the fields of a znode's Stat into the operation's results.
func (o *Op) recordStat(s *wire.Stat) {
	o.Version, o.Zxid = s.Version, s.Mzxid
	if o.Kind == SetACL {
		o.Version = s.Aversion
	}
	if o.Kind != LockGuardedWrite {
		o.Czxid = s.Czxid
	}
}

// recordMultiResults records the results of a multi's operations, and returns the error of the operation that failed.
func (o *Op) recordMultiResults(results []wire.Result) error {
	for i, r := range results {
		if r.Err != wire.OK && r.Err != wire.RuntimeInconsistency {
			return fmt.Errorf("operation %d: %w", i, r.Err)
		}
		switch b := r.Body.(type) {
		case *wire.StatReply:
			o.recordStat(&b.Stat)
		case *wire.DataReply:
			o.recordStat(&b.Stat)
			o.Result = strings.TrimPrefix(o.Result+" "+string(b.Data), " ")
		case *wire.PathReply:
			if o.Kind == JournalMulti {
				o.Result = b.Path
			}
		}
	}
	return nil
}

// readsAfterSync lists the kinds of reads before which a worker sends a sync.
var readsAfterSync = []Kind{Read, ReadLists, ReadEphemeral}

func (c *Workload) syncsBefore(read Kind) bool {
	if read == JournalList {
		return c.syncsJournal
	}
	return !c.noSync && slices.Contains(readsAfterSync, read)
}

// call sends an operation's request and waits for the reply. The connection's reader goroutine records the operation, so
// the history has a session's replies and events in arrival order.
func (w *worker) call(ctx context.Context, o Op) (Op, error) {
	o.Session = w.number
	conn, err := w.session.Wait(ctx)
	if err == nil {
		o.Server = conn.Server()
	}
	o.Start = time.Since(w.StartTime)
	if err == nil && w.syncsBefore(o.Kind) {
		err = w.session.Sync(ctx, Root)
	}
	if err == nil {
		ended := make(chan error, 1)
		err = w.session.Go(o.request(), func(r client.Reply) { ended <- w.onReply(&o, &r) })
		if err == nil {
			err = <-ended // the callback also runs if the connection is lost
			return o, err
		}
	}
	o.setOutcome(err)
	w.History.add(&o)
	return o, err
}

// onReply handles a reply and adds the operation to the history.
func (w *worker) onReply(o *Op, r *client.Reply) error {
	err := o.recordReply(r)
	w.History.add(o)
	return err
}

// recordEvent adds a client-side event, such as a fired watch or a lost connection, to the history.
func (w *worker) recordEvent(o Op) {
	o.Session, o.Start, o.Outcome = w.number, time.Since(w.StartTime), Succeeded
	w.History.add(&o)
}
