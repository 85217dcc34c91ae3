// Package admission isolates the clients of one server from each other. It decides when a connection's requests may
// enter the server, accounts for what each client uses and holds, and takes memory back from the largest holder when
// memory runs short. Package fair makes the scheduling decisions; this package adds the clock and the locking.
//
//	reader  --Admit, Acquire-->                    Controller  (blocks the reader: backpressure reaches the client by TCP)
//	session --RequestSocketWrite, ReportUsage-->     Controller  (never blocks)
//	admin   --Clients, Paths, Sessions-->          Controller
//
// Work passes through one of several lanes, each a fair queue in front of a different resource: see Lane. While
// fair.ContentionDetector sees no contention, a client is limited only by globalOutstandingLimit and its rate limit.
package admission
