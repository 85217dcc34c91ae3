package audit

import (
	"strings"

	"troupe/wire"
)

// AdminEvent is an operator's action through the admin server or a four-letter word.
type AdminEvent struct {
	IP        string
	Users     []string       // the operator's user names
	Operation string         // for example "restore"
	Session   wire.SessionID // the session that the operation affects; 0 if there is none
	Failed    bool
	Pending   bool // the operation has begun, and its outcome is not known
}

// Result returns the event's field "result". The values are those of Apache ZooKeeper.
func (d AdminEvent) Result() string {
	switch {
	case d.Failed:
		return "failure"
	case d.Pending:
		return "invoked"
	}
	return "success"
}

// AddAdminEvent adds an operator's action to the audit log.
func (l *Log) AddAdminEvent(d AdminEvent) {
	if l != nil {
		l.add(false, d.event())
	}
}

func (d AdminEvent) event() event {
	users := []string{escape(d.IP)}
	for _, name := range d.Users {
		users = append(users, escapeListElement(name))
	}
	session := ""
	if d.Session != 0 {
		session = "session=" + d.Session.String() + "\t"
	}
	return event{failed: d.Failed,
		text: session + "user=" + strings.Join(users, ",") + "\tip=" + escape(d.IP) + "\toperation=" + escape(d.Operation) + "\tresult=" + d.Result()}
}

// escapeListElement escapes a name for use in a comma-separated field.
func escapeListElement(name string) string { return strings.ReplaceAll(escape(name), ",", `\x2c`) }
