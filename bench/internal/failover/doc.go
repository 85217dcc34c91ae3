// Package failover measures how long an ensemble accepts no writes when one of its servers is killed, stopped, paused,
// partitioned or restarted under load, and how many clients notice.
//
// Each target is an ensemble of local processes (package mesh). In each round, sessions on all servers write
// synchronously, and reconnect to another server at once if their connection ends. Then the fault is injected. Once
// every session has written again, the fault is repaired and the next round begins. A short interruption ends at a fixed
// time instead. Targets are measured alternately.
//
//	writers (times of all writes) + fault -> Sample -> samples per target (median, worst) -> Report -> Markdown, JSON
//
// The main result is the longest gap between two successful writes of any sessions after the fault. A single session
// may have waited longer. Disconnected sessions and failed writes are counted apart for the faulty server. Meanwhile new
// sessions are opened on the servers that outlast the fault, and those that fail are counted.
package failover
