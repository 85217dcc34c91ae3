// Package daemon starts and stops server processes and probes whether they serve clients, for 'troupe start', stop,
// restart and status.
//
// Every server locks <dataDir>/troupe_server.pid and writes its pid there. The kernel releases the lock when the process
// exits and reports the holder, so a stale file or a reused pid is never mistaken for a server. A server whose files are
// gone is found by a socket that is named after its dataDir (datadir.FindHolder), never by its ports. A running
// server announces its paths and ports, which an edited zoo.cfg no longer has (settings_in_use.go).
//
// A server reports readiness or failure to 'troupe start' through a pipe (notify.go), which closes when the process
// exits. Probing the client port would not do: another server might listen there.
//
// Later probes use the client port: the four-letter word srvr or, if that is not whitelisted, a connect request for a
// session that cannot exist. Only a serving server answers that request, and it has no side effects.
package daemon
