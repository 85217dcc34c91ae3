package version

import "sync"

// Release returns the version number, with the commit if it is known: 0.2.0+a337e7b8.
var Release = sync.OnceValue(func() string {
	if r := ReadBuild().Revision; r != "" {
		return Number + "+" + r[:min(len(r), 8)]
	}
	return Number
})
