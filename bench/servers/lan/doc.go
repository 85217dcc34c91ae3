// Package lan is a network for servers under test. Each server is a host in a network
// namespace of its own, and a switch in this process forwards all packets between them.
// The switch can lose and delay packets, and limit the bandwidth, differently for each
// direction of each pair of hosts. Servers notice no more than on a real network: their
// kernels send lost packets again.
//
//	server.1 -- tun -- \                / -- tun -- this process (host 0)
//	server.2 -- tun -- -- LAN.forward --
//	server.3 -- tun -- /
//
// It needs Linux, /dev/net/tun, and root's rights or unprivileged user namespaces. The
// process that makes a LAN must itself be in a network namespace of its own (Private), so
// that the machine's network is not changed and nothing is left when the process ends.
package lan
