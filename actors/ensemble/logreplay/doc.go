// Package logreplay rebuilds a server's state from its snapshot and WAL, and checks the data of a server that is not
// running. Start reading at Open.
//
// A starting server calls OpenOrImport. Verify, CheckStandaloneData and ReadOfflineData run the same recovery on a
// read-only view of the files, so that 'troupe check', 'troupe repair' and 'troupe export' agree with a real start.
package logreplay
