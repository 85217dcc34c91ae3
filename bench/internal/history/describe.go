package history

import (
	"fmt"

	"troupe/wire"
)

// actions describes the kinds for which the name of the request does not say enough, or that have no request.
var actions = map[Kind]string{
	Read:             "linearizable getData",
	ReadLists:        "linearizable multiRead",
	ReadEphemeral:    "linearizable exists",
	CreateSequential: "create sequential",
	JournalCreate:    "create sequential",
	JournalMulti:     "multi that creates sequential",
	CreateEphemeral:  "create ephemeral",
	ListAppend:       "multi that appends to",
	FailingMulti:     "multi that must fail, on",
	LockGuardedWrite: "write under the lock",
	Watch:            "read and watch",
	LockAcquired:     "acquires the lock",
	WatchFired:       "gets a watch event for",
	ConnectionLost:   "loses its connection",
	DropConnection:   "abandons its session",
	SessionExpired:   "learns that its session has expired",
}

// Action describes the request or event in ZooKeeper's terms, such as `setData /a "x" if version 3`.
func (o *Op) Action() string {
	text, found := actions[o.Kind]
	if !found {
		op := o.request().Op()
		if op == wire.OpCreate2 {
			op = wire.OpCreate
		}
		text = op.String()
	}
	if o.Path != "" {
		text += " " + o.Path
	}
	if o.Value != "" {
		text += fmt.Sprintf(" %q", o.Value)
	}
	if o.Kind == CompareAndSet || o.Kind == Increment {
		text += fmt.Sprint(" if version ", o.ExpectedVersion)
	}
	return text
}

// Answer describes the reply. It is empty for an event.
func (o *Op) Answer() string {
	switch {
	case o.IsEvent():
		return ""
	case o.Outcome == Unknown:
		return "outcome unknown: " + o.Error
	case o.Outcome != Succeeded:
		return "failed: " + o.Error
	case o.Result != "":
		return fmt.Sprintf("%q, version %d, zxid %v", o.Result, o.Version, o.Zxid)
	case o.Zxid != 0:
		return fmt.Sprintf("ok, version %d, zxid %v", o.Version, o.Zxid)
	case o.IsWrite(), o.Kind == AddWatch:
		return "ok"
	}
	return "no such znode"
}
