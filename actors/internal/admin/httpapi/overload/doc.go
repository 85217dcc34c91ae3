// Package overload is an HTTP server with overload protection: it stays responsive and uses little CPU, however many
// requests arrive and however slow their clients are. It limits connections, concurrent handlers and the memory of
// responses.
//
//	port -> acceptQueue -> connLimiter -> handler -> a worker computes the response -> the client reads it
//
// Slow connections are evicted when others need their slot. Health checks have priority.
//
// http.Server's timeouts and netutil.LimitListener are not enough. A health check would wait headerTimeout for every
// maxConnections idle clients ahead of it, or for seconds in a full kernel backlog, and Kubernetes would restart a
// healthy server. Without any limit, connections exhaust memory and file descriptors.
package overload
