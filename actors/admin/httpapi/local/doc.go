// Package local connects commands to a server on the same machine through a Unix socket, on which the kernel tells each
// side the other's user. A TCP port cannot do that: any user could listen on it and collect passwords.
//
//	server:  Listen(dataDir)  -> connections whose LocalAddr is a *Peer
//	command: NewTransport(dataDir) -> requests that prove that the command can read the server's files
package local
