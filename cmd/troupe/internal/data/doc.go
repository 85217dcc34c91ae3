// Package data groups the commands' work on stored data.
//
//	backup      takes, checks and restores backups
//	subtree     exports, imports and restores subtrees over the client protocol
//	dirtree     maps znodes to files, and reads and writes such directories
//	livetree    follows a subtree through states that it has had, for 'troupe mirror'
//	atomicdir   changes all files of a directory at once, for the same command
//	history     finds the requests in a log, for 'troupe log'
//	compare     finds the differences between two trees
//	recovery    recovers an ensemble from the disks that are left
package data
