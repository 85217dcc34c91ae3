// Package retire ends a migration from Apache ZooKeeper on one machine, so that the old tree cannot return.
//
// Finish stops and masks ZooKeeper's unit, disables its data, and removes follow= from Troupe's zoo.cfg. Unfinish reverts
// that. Finish records what it will change before it changes anything, and each step of both can be repeated, so a second
// run completes one that has crashed. Neither deletes data.
//
// The package also notices a ZooKeeper that is not retired: WatchLeftovers one that could start again, WatchOldServers one
// that still answers after the cutover, and CheckClientPorts one that has taken Troupe's port.
package retire
