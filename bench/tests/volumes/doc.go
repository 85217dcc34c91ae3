// Package volumes tests servers and backups on NFS 4, NFS 3 and SMB. It has tests only.
//
// The tests need a kernel with those clients, so they run in an emulated guest that has no network, and is its own file
// server. The script run starts them, and anywhere else they are skipped. guest.sh mounts each share twice: to the file
// server, the second mount is another machine.
package volumes
