// Package operator tests the operator's interfaces on servers that serve clients: the admin commands, compared with
// Apache ZooKeeper's responses, the health probes, the console, and Prometheus with the alert rules from ZooKeeper's
// manual.
package operator
