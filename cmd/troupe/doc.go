// Troupe is a coordination server that speaks the ZooKeeper client protocol, and
// the shell that goes with it.
//
// This package only assembles the command tree. The other packages are below internal, except for manual. Each directory
// imports only those that follow it in this list:
//
//	commands      parses flags and prints results, with a subpackage for each group of 'troupe --help'
//	server        the server process, and the servers that a developer runs locally
//	site          the directory with an ensemble's files, and its deployment over SSH
//	ensemble      membership changes, health checks and request traces of a running ensemble
//	containers    the image's entry point, and the Helm chart's hooks and tasks
//	zkscript      zkServer.sh, zkCli.sh and ZooKeeper's other scripts
//	migration     the move from Apache ZooKeeper or ClickHouse Keeper
//	data          backups, subtree copies, the log's history, comparisons and disaster recovery
//	cli           the shell
//	wrapped       the programs that 'troupe lock' and the other recipes run
//	manual        the texts of 'troupe help'
//	cmdutil       how every command connects, prints and fails
//
// The one exception is containers/imageconfig, which zkscript and migration ask whether they run in the image.
package main
