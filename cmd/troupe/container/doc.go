// Package container configures a containerized server from environment variables. It accepts those of ZooKeeper's official
// image and those of Bitnami's.
//
//	environment -> Read -> Setup -> WriteFilesAndDropRoot: zoo.cfg, myid, JAAS file
//
// If a variable cannot be honored, the server refuses to start.
package container
