package schema

import (
	"testing"

	"troupe/wire"
)

func TestIsClientWrite(t *testing.T) {
	logged := func(request wire.Request) Record {
		var e wire.Encoder
		e.EncodeRequest(request)
		return Record{Op: request.Op(), Body: e.Bytes()}
	}
	check, remove := &wire.CheckNotExists{Path: "/a"}, &wire.Delete{Path: "/a"}
	for name, c := range map[string]struct {
		record Record
		want   bool
	}{
		"a delete":                 {record: logged(remove), want: true},
		"a multi with a delete":    {record: logged(&wire.Multi{Ops: []wire.Request{check, remove}}), want: true},
		"a multi of checks":        {record: logged(&wire.Multi{Ops: []wire.Request{check, &wire.Check{Path: "/a"}}})},
		"an empty multi":           {record: logged(&wire.Multi{})},
		"a malformed multi":        {record: Record{Op: wire.OpMulti, Body: []byte{1}}},
		"a new session":            {record: logged(&wire.CreateSession{Timeout: 1})},
		"the end of a session":     {record: Record{Op: wire.OpCloseSession}},
		"a session claim":          {record: NewSessionClaim(1, 1)},
		"the end of a container":   {record: logged(&wire.DeleteContainer{Path: "/a"})},
		"a new epoch":              {record: Record{Op: wire.OpNewEpoch}},
		"a change of the ensemble": {record: Record{Op: wire.OpChangeServers}},
	} {
		if got := c.record.IsClientWrite(); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}
