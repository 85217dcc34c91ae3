package stall

// Duty says what depends on an actor.
type Duty int

// The duties, by what a stall withdraws.
const (
	// Background work is only reported.
	Background Duty = iota
	// Storage may wait for its disk. Zab compares that wait with the other servers' disks, so it is only measured here.
	Storage
	// Control is needed by clients and by elections, but a running leader or follower replicates without it. The server
	// keeps its links as long as the others need it for a quorum.
	Control
	// Replication is needed by clients and by the other servers.
	Replication
	// Apply is like Replication, except that sessions stay alive without it.
	Apply
	// Unmonitored work may take any time, and nothing waits for it.
	Unmonitored
)

// Duties has the duty of each kind of actor, for the server and the simulator. The sessions count as one actor: a single one
// that is stuck answers no pings, and concerns only its own client.
var Duties = map[string]Duty{
	"checkpoint": Unmonitored,
	"members":    Background,
	"txlog":      Storage,
	"server":     Control,
	"gateway":    Control,
	"replica":    Control,
	"peer":       Control,
	"elector":    Control,
	"session":    Control,
	"reader":     Control,
	"apache":     Control,
	"leader":     Replication,
	"follower":   Replication,
	"quorum":     Replication,
	"link":       Replication,
	"tree":       Apply,
}

// AddBusy notes that an actor of a kind is handling a message, unless that kind is Unmonitored.
func (s *Sample) AddBusy(kind string, actor, message uint64) {
	if duty := Duties[kind]; duty != Unmonitored {
		s.Busy = append(s.Busy, Activity{Actor: actor, Kind: kind, Duty: duty, Message: message})
	}
}
