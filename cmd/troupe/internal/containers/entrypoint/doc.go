// Package entrypoint decides what a process of the binary runs, and how much of a container it sets up first. It replaces
// docker-entrypoint.sh of ZooKeeper's official image, and entrypoint.sh, run.sh and healthcheck.sh of Bitnami's.
//
//	arguments, variables -> enter -> invocation -> decide -> plan -> runner: the steps, then the program
//
// enter and decide change nothing. The runner carries out the steps with package imageconfig, and is the only one to change
// the process's environment. Outside the image, the plan of 'troupe' and of ZooKeeper's scripts has no steps.
//
// Deployments depend on every detail, so the behavior is frozen: cmd/release/testdata/entrypoint/golden records it.
package entrypoint
