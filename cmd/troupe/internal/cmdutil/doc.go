// Package cmdutil groups the lowest layer, through which every command connects, prints and fails.
//
//	target                   finds a command's server, and gives it sessions, admin clients and paths
//	remote, daemon, ports    reach a server by its address, or as a process on this machine
//	serviceuser              tells root which files the server's user cannot access
//	output, progress         tables, JSON, escaping, errors, exit statuses, times, and progress on a terminal
package cmdutil
