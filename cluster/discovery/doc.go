// Package discovery decides where the servers of a self-managed ensemble are. A member is its id; its address is only where it was last
// seen. The driver probes addresses by exchanging NodeInfo messages, and the functions here draw the conclusions. They do no I/O and read no clock.
//
//	UsableProbes  which of the probed seed addresses count
//	AddressSelector          the address that a server advertises
//	Locate        the addresses at which the other members are now
//
// Members link at the located addresses, so a quorum forms even if every address in the membership is out of date. The leader's autopilot
// then commits the new addresses as an ordinary reconfiguration.
package discovery
