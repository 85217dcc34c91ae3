package zab

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/transcript"
	"troupe/cluster/quorum"
	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// The transcripts in testdata/ensemble run a real leader with real learners. Each input runs until nothing is left to do, so
// a transcript gets a race by stalling a disk or a link. A set of servers has one digit for each, and 2.1 is the first zxid
// of epoch 2. The leader waits 2 s for a quorum, initLimit is 10 s, and syncLimit is 8 s.
type (
	// ensemble gives each server an intact log that is committed up to 1.3. Window and Cache are in bytes.
	ensemble struct {
		Voters, Observers         string
		RolloverAt, Window, Cache int
	}
	// disk replaces what servers have stored. Log lists the last zxid of each epoch, oldest first.
	disk struct {
		Servers, Log, Committed, PurgedUpTo string
		Accepted, Tenure                    int
		Lost, Imported                      bool
		WrongTree, NeedSnapshot             bool
	}
	// start makes Leader lead, if it is given, and the Learners join the latest leader.
	start struct{ Leader, Learners string }
	// stall stops a server's disk, or one direction of a learner's link, before the next effect or message of a type.
	stall struct{ Servers, At string }
	// resume ends the stall at the given type, or all of them.
	resume struct{ Servers, At string }
	// show selects the types of messages and effects that appear from now on, besides what clients and operators see.
	show struct{ Types string }
	// request submits a list of requests together: "write", or the voters that a reconfig asks for.
	request        struct{ Ops string }
	clientSync     struct{}
	compareDigests struct{}
	shutdown       struct{ Handover bool }
	transfer       struct{ To string }
)

func TestEnsemble_BehavesAsInTheTranscripts(t *testing.T) {
	transcript.RunDir(t, "testdata/ensemble", func() transcript.Driver { return new(testEnsemble) }, ensemble{}, disk{},
		start{}, stall{}, resume{}, show{}, request{}, clientSync{}, compareDigests{}, shutdown{}, transfer{}, disconnect{}, tick{})
}

func (e *testEnsemble) Step(now time.Duration, input any) any {
	e.now = time.Hour + now // the clock's origin is arbitrary
	e.output = nil
	switch in := input.(type) {
	case ensemble:
		e.settings = in
		for _, id := range serverIDs("12345") {
			e.servers = append(e.servers, &testServer{testEnsemble: e, id: id})
		}
		e.each("12345", func(s *testServer) { s.load(disk{Log: "1.3", Committed: "1.3"}) })
	case disk:
		e.each(in.Servers, func(s *testServer) { s.load(in) })
	case start:
		e.each(in.Leader, (*testServer).lead)
		e.each(in.Learners, (*testServer).follow)
	case stall:
		e.each(in.Servers, func(s *testServer) { s.stalls = append(s.stalls, in.At) })
	case resume:
		e.each(in.Servers, func(s *testServer) {
			s.stalls = slices.DeleteFunc(s.stalls, func(at string) bool { return in.At == "" || at == in.At })
		})
	case show:
		e.shownTypes = strings.Split(in.Types, ",")
	case request:
		e.leader.step(Flush{e.now})
		e.leader.step(parseRequests(in.Ops))
	case clientSync:
		e.leader.step(Sync{})
	case compareDigests:
		e.leader.step(OwnDigest{e.leader.applied, e.leader.digest()})
	case shutdown:
		e.leader.step(Shutdown{Handover: in.Handover, Cause: peermsg.LeaveStopped, Now: e.now})
	case transfer:
		e.leader.step(TransferLeadership{To: serverIDs(in.To)[0]})
	case disconnect:
		e.each(in.Servers, (*testServer).disconnect)
	case tick:
		e.each("12345", func(s *testServer) { s.step(Tick{e.now}) })
	}
	e.settle()
	return e.output
}

func (e *testEnsemble) each(servers string, do func(*testServer)) {
	for _, id := range serverIDs(servers) {
		do(e.servers[id-1])
	}
}

func (s *testServer) load(in disk) {
	s.role = nil
	s.log = nil
	s.applied = parseZxid(in.Committed)
	s.purgedUpTo = parseZxid(in.PurgedUpTo)
	s.needSnapshot = in.NeedSnapshot
	s.hasWrongTree = in.WrongTree
	s.retained = RetainedState{AppliedZxid: s.applied,
		Config: quorum.Config{Voters: serverIDs(s.settings.Voters), Observers: serverIDs(s.settings.Observers)}}
	s.disk = DiskState{LogIntact: !in.Lost, Imported: in.Imported, UnverifiedImport: in.Imported}
	for text := range strings.SplitSeq(in.Log, ",") {
		end := parseZxid(text)
		if end == 0 {
			break
		}
		b := records(wire.MakeZxid(end.Epoch(), 1), int(end.Counter()))
		s.log = append(s.log, b.Entries...)
		if end > s.applied {
			s.retained.UnappliedBatches = append(s.retained.UnappliedBatches, b.after(s.applied))
		}
		s.disk.CurrentEpoch = end.Epoch()
		s.disk.History = s.disk.History.Append(peermsg.LeaderTenure{First: end.Epoch(), Number: uint64(cmp.Or(in.Tenure, 1))})
	}
	s.disk.AcceptedEpoch = max(s.disk.CurrentEpoch, wire.Epoch(in.Accepted))
}

func parseRequests(ops string) (e Submit) {
	for op := range strings.SplitSeq(ops, ",") {
		r := schema.Record{Op: wire.OpCloseSession}
		if op != "write" {
			r = schema.Record{Op: wire.OpReconfig, Body: []byte(serverLines(op))}
		}
		e.Requests = append(e.Requests, r)
	}
	return e
}

func parseZxid(text string) wire.Zxid {
	var epoch wire.Epoch
	var counter uint32
	if _, err := fmt.Sscanf(cmp.Or(text, "0.0"), "%d.%d", &epoch, &counter); err != nil {
		panic(err)
	}
	return wire.MakeZxid(epoch, counter)
}

func showZxid(z wire.Zxid) string { return fmt.Sprintf("%d.%d", z.Epoch(), z.Counter()) }

func typeName(v any) string { return reflect.Indirect(reflect.ValueOf(v)).Type().Name() }

// describe returns the type of a message or effect, with its zxids, epochs and flags.
func describe(v any) string {
	text := typeName(v)
	for declared, field := range reflect.Indirect(reflect.ValueOf(v)).Fields() {
		switch value := field.Interface().(type) {
		case wire.Zxid:
			text += fmt.Sprintf(" %s=%s", declared.Name, showZxid(value))
		case wire.Epoch, wire.ServerID:
			text += fmt.Sprintf(" %s=%d", declared.Name, value)
		case []schema.Entry:
			for _, entry := range value {
				text += " " + showZxid(entry.Zxid)
			}
		case bool:
			if value {
				text += " " + declared.Name
			}
		}
	}
	return text
}

// report adds an effect to the output, if the transcript shows it.
func (s *testServer) report(f Effect) {
	switch f := f.(type) {
	case Serve:
		s.print("serves in epoch %d", f.Epoch)
	case Commit:
		var shown []string
		for i, r := range f.Records {
			text := fmt.Sprintf("%d.%s", r.Zxid.Epoch(), showRecords(f.Records[i:i+1]))
			shown = append(shown, strings.TrimSpace(strings.TrimSuffix(text, "write")))
		}
		s.print("applies %s", strings.Join(shown, ", "))
	case SyncPoint:
		s.print("answers a sync at %s", showZxid(f.Zxid))
	case TruncateLog:
		s.print("truncates its log after %s", showZxid(f.After))
	case SendSnapshot:
		s.print("sends %d a snapshot", f.Peer)
	case StepDown:
		s.print("stands back for %d", f.To)
	case RoleEnded:
		if strings.HasPrefix(f.Reason, "the leader says") {
			f.Reason = "dismissed"
		}
		s.print("ends its role: %s%s", f.Reason, strings.ReplaceAll(strings.TrimPrefix(describe(f), "RoleEnded"), " ", "; "))
	case Send:
		if slices.Contains(s.shownTypes, typeName(f.Message)) {
			s.print("sends %d %s", f.To, describe(f.Message))
		}
	default:
		if slices.Contains(s.shownTypes, typeName(f)) {
			s.print("%s", describe(f))
		}
	}
}

// print adds a line to the output, or adds this server to the last line if that says the same.
func (s *testServer) print(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	if last := len(s.output) - 1; last >= 0 {
		if servers, lastText, _ := strings.Cut(s.output[last], ": "); lastText == text {
			s.output[last] = fmt.Sprintf("%s,%d: %s", servers, s.id, text)
			return
		}
	}
	s.output = append(s.output, fmt.Sprint(s.id, ": ", text))
}
