package adminapi

// WatchList is the reply of watch_list: the watches of one server's sessions.
type WatchList struct {
	Watches   []WatchGroup `json:"watches"`
	Truncated bool         `json:"truncated"` // the requested path has more watches
}

// WatchGroup has a session's watches of one kind.
type WatchGroup struct {
	Session string   `json:"session"` // in hexadecimal, with 0x
	Kind    string   `json:"kind"`    // data, children, persistent or persistent_recursive
	Paths   []string `json:"paths"`
	Hidden  int      `json:"hidden,omitempty"` // the number of further paths, which ACLs hide from the caller
}
