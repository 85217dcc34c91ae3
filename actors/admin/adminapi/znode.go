package adminapi

import "troupe/wire"

// Znode is the reply of znode: one znode, with a page of its children.
type Znode struct {
	Path         string     `json:"path"`
	Kind         string     `json:"kind"` // persistent, ephemeral, container or ttl
	Data         []byte     `json:"data"`
	Stat         Stat       `json:"stat"`
	ACL          []ACLEntry `json:"acl"`
	Children     []string   `json:"children"`
	Offset       int        `json:"offset"`        // of the page, among the matching children
	Matching     int        `json:"matching"`      // the number of children that match the filter
	ChildDetails []Child    `json:"child_details"` // in the order of Children

	// These fields are set for a lock that is held.
	Holder  LockHolder   `json:"holder,omitzero"` // the first of Holders
	Holders []LockHolder `json:"holders,omitempty"`
}

// Stat is a wire.Stat in JSON.
type Stat struct {
	Czxid          Zxid           `json:"czxid"`
	Mzxid          Zxid           `json:"mzxid"`
	Pzxid          Zxid           `json:"pzxid"`
	Ctime          int64          `json:"ctime"`
	Mtime          int64          `json:"mtime"`
	Version        int32          `json:"version"`
	Cversion       int32          `json:"cversion"`
	Aversion       int32          `json:"aversion"`
	EphemeralOwner wire.SessionID `json:"ephemeral_owner"`
	DataLength     int32          `json:"data_length"`
	NumChildren    int32          `json:"num_children"`
}

// ACLEntry is a wire.ACL in JSON.
type ACLEntry struct {
	Scheme string `json:"scheme"`
	ID     string `json:"id"`
	Perms  string `json:"perms"` // letters from cdrwa
}

// Child describes a child of a znode.
type Child struct {
	*ChildSummary      // nil if the caller may not read the child
	HoldsLock     bool `json:"holds,omitempty"`
}

// ChildSummary has a child's kind and size.
type ChildSummary struct {
	Kind        string `json:"kind"`
	DataLength  int32  `json:"data_length"`
	NumChildren int32  `json:"num_children"`
}

// LockHolder is a child of a lock that has been granted the lock.
type LockHolder struct {
	Name    string         `json:"name"`
	Session wire.SessionID `json:"session"`
	Host    *string        `json:"host,omitempty"` // only Troupe's own locks have a host and a PID
	PID     int64          `json:"pid,omitempty"`
	Label   *string        `json:"label,omitempty"` // nil if the child's data could not be read
}
