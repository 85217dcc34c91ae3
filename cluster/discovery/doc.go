// Package discovery finds the addresses of a self-managed ensemble's servers. A member is identified by its server id;
// its address is only where it was last seen. The driver probes addresses by exchanging NodeInfo messages, and the
// functions here evaluate the results. They do no I/O and read no clock.
//
//	DropUnreachableIPFamily     which of the probed seed addresses count
//	AddressSelector  the address that a server advertises
//	Locate           the current addresses of the other members
//
// Members connect to each other at the located addresses, so a quorum forms even if every address in the membership is
// out of date. The leader's autopilot then commits the new addresses as an ordinary reconfiguration.
package discovery
