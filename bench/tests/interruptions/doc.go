// Package interruptions tests that Curator clients at their defaults do not notice a short pause or partition, or the
// death of a leader other than their own server. Curator revokes an application's leadership at every disconnection.
//
// The servers have their default timeouts, and a private network that drops packets. The tests need Linux and
// TROUPE_LONG=1. They run one fault, and with TROUPE_MATRIX=all every fault, also with TLS and five voters. With
// TROUPE_TARGET=apache they run against Apache ZooKeeper, which validates them.
package interruptions
