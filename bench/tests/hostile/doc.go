// Package hostile runs malicious clients against real servers, on the client port and the quorum port. It has only
// tests, which check that each attacker gets a clear error or is disconnected, that a well-behaved client loses
// nothing, that the server's memory stays within the attack's bound, and that no descriptor or goroutine leaks.
//
// An attacker defines what is sent, on how many connections, how often it reconnects, whether it reads, and the
// expected outcome. It never waits for a reply, so it sends the same bytes to any listener.
//
//	attacker --bytes--> troupe server <--sets and gets-- bystander
//	attacker --bytes--> discarder, another process      (the latency baseline)
//
// TROUPE_HOSTILE=long runs the attacks at full size, and also measures the bystander's p99: alternately while its own
// server is attacked, and while a server that discards everything is.
package hostile
