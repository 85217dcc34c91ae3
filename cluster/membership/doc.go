// Package membership has the types that packages bootstrap and autopilot share: members, membership requests, and the
// text form of a configuration.
package membership
