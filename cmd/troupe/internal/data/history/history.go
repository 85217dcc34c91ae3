package history

import (
	"time"

	"troupe/cmd/troupe/internal/data/backup"
	"troupe/wire"
	"troupe/wire/schema"
)

// Change is a request that changed a znode, or tried to.
type Change struct {
	Time      time.Time `json:"time"`
	Zxid      string    `json:"zxid"`
	Session   string    `json:"session"`   // "" if the server itself made the request
	Identity  []string  `json:"identity"`  // scheme:name of each identity of the client
	Operation string    `json:"operation"` // ZooKeeper's name for the operation
	Path      string    `json:"path"`
	Result    string    `json:"result,omitempty"` // "ok", ResultRolledBack, or ZooKeeper's name of the error; "" if the request cannot be replayed
	Committed bool      `json:"committed"`        // false if this server does not know yet whether the request was committed
	// Old and New are the znode before and after a successful transaction, if Query.IncludeValues is set. They are nil
	// if the znode did not exist.
	Old *ZnodeValue `json:"old,omitempty"`
	New *ZnodeValue `json:"new,omitempty"`
	// Requested takes their place for a request that cannot be replayed.
	Requested *RequestedValue `json:"requested,omitempty"`

	isUnnamed bool // Path ends with unknownSequence
}

// ResultRolledBack is the result of an operation of a multi that would have succeeded if a later one had not failed.
const ResultRolledBack = "rolled back"

// History lists the changes of a path that a WAL or a backup contains.
type History struct {
	Path string `json:"path"`
	// FirstZxid and LastZxid are the zxids of the first and the last request in the log, for any path. They are "" if
	// the log is empty.
	FirstZxid string    `json:"from"`
	LastZxid  string    `json:"to"`
	Since     time.Time `json:"since"` // the time of the first request in the log
	// ReachesFirstTxn means that the log reaches back to the ensemble's first request.
	ReachesFirstTxn bool     `json:"whole"`
	Changes         []Change `json:"changes"`
	// Gaps are the parts of the log that a backup does not have.
	Gaps []backup.LogGap `json:"gaps,omitempty"`
	// UndoHint is the latest listed change that can be undone; nil if there is none.
	UndoHint *UndoHint `json:"undo,omitempty"`
	// UnusableCheckpoint says why the server's older checkpoint cannot be read, so that fewer requests have results.
	UnusableCheckpoint error `json:"-"`

	earlierDeletion  *UndoHint // the latest listed deletion, unless that is UndoHint
	lacksChangeStart bool      // the latest listed change has begun before the log, so there is no UndoHint
	hasTimeRange     bool      // the query has --since or --until
	hasZxidRange     bool      // the query has --from-zxid or --to-zxid
	hasFromZxid      bool      // the log reaches back to Query.FromZxid
}

// Query selects the changes to read.
type Query struct {
	Path          string
	Recursive     bool // also changes of znodes below Path
	IncludeValues bool // with the data and ACLs before and after each change
	// Since and Until limit the time; zero for no limit.
	Since, Until time.Time
	// FromZxid and ToZxid are the first and the last transaction to list; 0 for no limit.
	FromZxid, ToZxid wire.Zxid
}

func (q Query) hasZxid(z wire.Zxid) bool { return z >= q.FromZxid && (q.ToZxid == 0 || z <= q.ToZxid) }

func (q Query) hasTime(t time.Time) bool {
	return !t.Before(q.Since) && (q.Until.IsZero() || !t.After(q.Until))
}

// hasRecord reports whether a record is within the query's zxids and times.
func (q Query) hasRecord(r *schema.Record) bool {
	return q.hasZxid(r.Zxid) && q.hasTime(time.UnixMilli(r.Time))
}

func (q Query) showsValues(r *schema.Record, path string) bool {
	return q.IncludeValues && q.hasPath(path) && q.hasRecord(r)
}

func (q Query) hasPath(path string) bool {
	if path == q.Path {
		return true
	}
	return q.Recursive && (q.Path == "/" || len(path) > len(q.Path) && path[len(q.Path)] == '/' && path[:len(q.Path)] == q.Path)
}

// changeOf builds a Change from a WAL record.
func changeOf(r *schema.Record, operation, path, result string) Change {
	c := Change{Time: time.UnixMilli(r.Time).UTC(), Zxid: r.Zxid.String(), Identity: []string{}, Operation: operation, Path: path, Result: result}
	if r.Session != 0 {
		c.Session = r.Session.String()
	}
	for _, id := range r.Auth {
		c.Identity = append(c.Identity, redactedIdentity(id))
	}
	return c
}
