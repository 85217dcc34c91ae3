// Package application tests "troupe chaos -- COMMAND" with real programs: classic bugs in kazoo, Curator and go-zookeeper,
// their corrections, services without assertions, and commands that misbehave.
package application
