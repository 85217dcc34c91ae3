// Package operator has what the workloads use to act on an ensemble from outside: sessions, requests to the admin API, the log
// of the commands, and seeded random choices.
package operator
