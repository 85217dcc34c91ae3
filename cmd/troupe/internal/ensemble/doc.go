// Package ensemble groups what commands do with a running ensemble.
//
//	members        membership changes
//	healthcheck    whether the ensemble is healthy, and whether a server can be stopped
//	tracer         the merged request traces of 'troupe trace'
package ensemble
