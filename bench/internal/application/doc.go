// Package application observes the user's program in "troupe chaos -- COMMAND", whatever its language and client library.
//
//	the command -> proxies (mesh.ClientNetwork) -> servers
//	     |            '-> a tap on each connection -> Monitor: sessions, lost replies
//	     '-> output -> Journal <-------------------------'
package application
