package history

import "strings"

// znodesKeptPerSession is how many of the znodes that it has created a session keeps. The session deletes older ones, so that the tree
// and the disk usage stay bounded in a long run.
const znodesKeptPerSession = 200

// CleanupPath returns the path by which a later cleanup deletes the znodes that this operation creates, or "" if it
// creates none.
func (o *Op) CleanupPath() string {
	switch o.Kind {
	case Create:
		return o.Path
	case CreateSequential:
		return o.Result // empty if the create's outcome is unknown, since only the reply has the sequence number
	case AtomicGroupWrite:
		return MultiCreatesRoot + "/" + o.Value
	}
	return ""
}

// cleanupPaths returns the paths that a CleanupDelete operation deletes in one transaction.
func (o *Op) cleanupPaths() []string {
	if value, ok := strings.CutPrefix(o.Path, MultiCreatesRoot+"/"); ok {
		return MultiCreatedPaths(&Op{Value: value})
	}
	return []string{o.Path}
}
