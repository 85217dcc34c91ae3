// Package faultsocket is the channel through which a test server takes fault injection commands.
//
// A released server never creates that socket. 'troupe ensemble' and 'troupe chaos' create it in a server's directory, for
// their own user only, and pass it to their child as an open file descriptor. No key, variable or route can do that.
//
// A connection carries one command as a line. The answer is a line too: "ok", a result, or "error: " and the reason.
//
//	actors           returns a supervise.View as JSON
//	panic KIND       all actors of a kind panic
//	delay KIND MS    for a second, each message to actors of a kind takes MS milliseconds longer
//	delay KIND 0     the messages that are being delayed go on at once
//
// KIND is one of the actors in the supervision tree, or inject.KindPeerMessage. A binary that is built with the tag
// faults has more commands: see cmd/troupe/internal/server/faults.go.
package faultsocket
