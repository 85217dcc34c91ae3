// Package architecture reads the repository's sources, and tests the rules that the compiler does not enforce: the
// direction of imports, what is internal and what ships, the purity of the state machines, the wiring of actors, and the
// length of files.
package architecture
