// Troupe is a coordination server that speaks the ZooKeeper client protocol, and
// the shell that goes with it.
//
// This package only assembles the command tree. The packages below it form three layers, and none imports a higher one.
//
// The commands parse flags and print results. Package commands runs them, and has a subpackage for each group of
// 'troupe --help'. The shell is package cli.
//
// These packages do the work:
//
//	server, serverlog, goruntime      the server process, its log, and the tuning of Go's runtime
//	connectivity, serviceuser         the tests of names, TLS, Kerberos and permissions in 'troupe check'
//	healthcheck, rewrite              whether a server can be stopped, and the rescue of data that are only in its memory
//	backup, subtree, history          backups, subtree copies, and 'troupe log'
//	compare, migrate                  comparing two trees, and 'troupe migrate'
//	tracer                            the merged request traces of 'troupe trace'
//	inplace, jvm                      the migration on ZooKeeper's own machines, and its running server
//	retire                            the end of a migration, after which ZooKeeper cannot return
//	zkpackage                         the paths that a server needs, but ZooKeeper's package controls
//	localensemble, testserver         a local ensemble, and a server for tests
//	members                           membership changes
//	disaster                          the recovery of an ensemble from the disks that are left
//	supervisor                        the programs that 'troupe lock' and the other recipes run
//	manual, license                   the texts of 'troupe help' and 'troupe version --licenses'
//	entrypoint, container             what a process in a container runs, and its zoo.cfg, directories and user
//	zkscript                          zkServer.sh, zkCli.sh and ZooKeeper's other scripts
//	pod, kube                         the Helm chart's hooks and tasks, and their use of the Kubernetes API
//
// All of them connect, print and fail through the lowest layer:
//
//	target                            finds a command's server, and gives it sessions, admin clients and paths
//	remote, daemon, ports             reach a server by its address, or as a process on this machine
//	output, progress                  tables, JSON, escaping, errors, exit statuses, times, and progress on a terminal
package main
