// Package history is the workload of "troupe chaos", and records its history of operations. The sessions use registers,
// counters, locks, watches, multis, quotas, ACLs and TTL nodes below Root, and they close and expire. Package checks
// verifies the history.
//
//	Start -> Workload (a worker for each session) -> History -> []Op
//
// An Op is a line of history.jsonl. Unlike a clients.LoggedRequest it keeps neither request nor reply, since a run of an hour
// has millions. An Op may also be an event, such as a fired watch or a lost connection.
package history
