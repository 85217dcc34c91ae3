// Package imageconfig configures a containerized server from environment variables. It accepts those of ZooKeeper's official
// image and those of Bitnami's.
//
//	variables, volumes -> zoo.cfg text -+
//	                                    +-> the server's loader -> Setup -> WriteConfig:    zoo.cfg, JAAS file
//	or the user's file -----------------+                                -> CreateDataDirs, DropRoot
//	                                                                     -> InitializeData: myid, pending root ACL
//
// Directories, owners, the server id and refusals follow from what the loader returns, and from nothing else.
//
// A file that no container has generated is never written to.
//
// If a variable cannot be honored, the server refuses to start. It also refuses if the volumes or the variables show
// that it would serve the wrong data, or serve alone in place of an ensemble.
package imageconfig
