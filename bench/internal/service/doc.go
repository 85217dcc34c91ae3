// Package service checks a program that has no assertions, for "troupe chaos --service". A Tracker follows the program's
// sessions, ephemeral znodes and watches. It notes those that are steady before the first fault as the baseline, and compares
// the state after each fault with it.
//
// The protocol does not say which new session succeeds which old one, so the program is compared as a whole. That also lets
// leadership move. A difference that a correct program could have is a Doubt, which fails a run only with --strict.
//
// The package does no I/O, and is given its clock.
package service
