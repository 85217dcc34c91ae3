// Package server is the process around one server: the lock on its data directory, its log, signals, the admin server,
// configuration reloads, and notifications to systemd and 'troupe start'. Package actors is the server itself.
//
// Its subpackages set up, examine or run such processes:
//
//	serverlog, goruntime         the log, and the tuning of Go's runtime
//	connectivity                 the tests of names, TLS and Kerberos in 'troupe check'
//	onlinerepair                 the rescue of data that are only in a running server's memory
//	localensemble, testserver    a local ensemble, and a server for tests
package server
