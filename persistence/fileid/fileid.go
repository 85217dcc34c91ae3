// Package fileid tells whether two paths lead to one file, through links, bind mounts or different spellings.
package fileid

import "os"

// Same reports whether both paths exist, and name the same file or directory.
func Same(a, b string) bool {
	infoA, errA := os.Stat(a)
	infoB, errB := os.Stat(b)
	return errA == nil && errB == nil && os.SameFile(infoA, infoB)
}
