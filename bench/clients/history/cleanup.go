package history

import "strings"

// kept is how many of its znodes a session keeps. It deletes older ones, so that trees and disks stop growing in a
// long run.
const kept = 200

// CleanupPath returns the path under which the operation's znodes are later deleted; "" if it creates none.
func (o *Op) CleanupPath() string {
	switch o.Kind {
	case Create:
		return o.Path
	case CreateSequential:
		return o.Result // "" if the outcome, and so the name, is unknown
	case GroupWrite:
		return PairsRoot + "/" + o.Value
	}
	return ""
}

// clears returns the paths that a DeleteOld operation deletes in one transaction.
func (o *Op) clears() []string {
	if value, ok := strings.CutPrefix(o.Path, PairsRoot+"/"); ok {
		return PairPaths(&Op{Value: value})
	}
	return []string{o.Path}
}
