// Package target finds the server of a command, and gives the command its session, its admin client and its paths.
//
//	var t Target
//	t.Bind(cmd, Ensemble) // while the command is built
//	err := t.Open(cmd)           // when it runs
//	admin, err := t.Admin(ctx)
//
// If the command line names no server, the first of these applies:
//
//  1. $TROUPE_SERVER
//  2. $TROUPE_CONTEXT
//  3. $TROUPE_CONFIG
//  4. the server that runs in ./troupe-data
//  5. the server that listens at 127.0.0.1:2181
//  6. /etc/troupe/zoo.cfg, unless its server is stopped too and ./troupe-data exists
//
// A command about the ensemble goes on to another member if the selected server is down. The member is chosen with
// read-only probes before the command sends its request, so no change is sent twice.
//
// The user's certificate and SASL user take precedence over those that a zoo.cfg names.
//
// Commands that manage a process or its files, such as start and repair, use only ConfigFile.
package target
