package wire

import "strings"

// OperatorAction is a command of Troupe that writes to the tree as an ordinary client.
type OperatorAction uint8

// The actions.
const (
	ActionRestore OperatorAction = iota + 1 // troupe restore --path
	ActionImport                            // troupe import
)

// actionNames are the names of znodes that never exist. An exists request for one of them declares that the session's next
// writes are that action on the parent, and a Troupe server then records the action in its event history. Other
// servers just answer NoNode.
var actionNames = [...]string{ActionRestore: "/.troupe-action-restore", ActionImport: "/.troupe-action-import"}

// Declare returns the request that declares the action on the subtree at a path.
func (a OperatorAction) Declare(path string) *Exists {
	return &Exists{Path: strings.TrimSuffix(path, "/") + actionNames[a]}
}

// DeclaredAction returns what an exists request for a path declares. action is 0 if it declares nothing.
func DeclaredAction(path string) (action OperatorAction, subtree string) {
	for a := ActionRestore; a <= ActionImport; a++ {
		switch parent, found := strings.CutSuffix(path, actionNames[a]); {
		case found && parent == "":
			return a, "/"
		case found:
			return a, parent
		}
	}
	return 0, ""
}
