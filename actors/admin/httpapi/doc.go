// Package httpapi is the admin server. It has Apache ZooKeeper's admin commands with the same names, fields and types,
// health checks, metrics, diagnostics and the console's backend.
//
//	request -> package overload -> route -> command -> monitor.ServerInfo, treeStatsFetcher -> JSON
//
// Troupe's own commands reply with the structs of package adminapi.
//
// Server only listens and routes. authService, originPolicy, probeService, commandService, consoleService and
// debugService have one job each, and share a backend.
//
// It is not an actor, and runs on its own goroutines. Requests that need statistics from the tree actor are coalesced
// by treeStatsFetcher.
package httpapi
