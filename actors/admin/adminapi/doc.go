// Package adminapi has the replies of Troupe's own admin commands. The server encodes these structs, and the commands
// decode them. Apache ZooKeeper's commands keep ZooKeeper's replies, and are not described here.
//
// Each reply also has the fields "command" and "error", which the server's dispatcher adds. The commands transactions
// and export_subtree do not reply in JSON.
//
// A command may talk to a server of any release, so a field is never renamed, removed or given another type. A field
// that an earlier release lacks is decoded as its zero value. The bytes are pinned in httpapi/testdata/replies.
package adminapi
