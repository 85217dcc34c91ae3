//go:build !race

package disktest

// RaceDetector reports whether the tests run under the race detector.
const RaceDetector = false
