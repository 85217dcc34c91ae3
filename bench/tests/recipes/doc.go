// Package recipes tests the commands lock, locks, register and mirror as real processes: with signals, in a terminal,
// against Apache ZooKeeper, and together with Curator and kazoo.
package recipes
