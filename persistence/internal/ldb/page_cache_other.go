//go:build !linux

package ldb

import "os"

// dropCache does nothing: only Linux can evict one file from the page cache.
func dropCache(*os.File) {}
