package cli

import (
	"unicode/utf16"

	"troupe/wire"
)

// checkPath returns an error if a znode path is not valid. The error gives the position in UTF-16 code units, as zkCli
// does.
func checkPath(path string) error {
	switch {
	case wire.ValidPath(path):
		return nil
	case path == "":
		return usageErrorf("Path length must be > 0")
	case path[0] != '/':
		return usageErrorf("Path must start with / character")
	case path[len(path)-1] == '/':
		return usageErrorf("Path must not end with / character")
	}
	units := utf16.Encode([]rune(path))
	for i := 1; i < len(units); i++ {
		if reason := invalidUnitReason(units, i); reason != "" {
			return usageErrorf("Invalid path string \"%s\" caused by %s @%d", path, reason, i)
		}
	}
	return usageErrorf("Invalid path string \"%s\"", path)
}

// invalidUnitReason returns why the UTF-16 code unit at index i makes a path invalid, or "" if it is valid.
func invalidUnitReason(units []uint16, i int) string {
	at := func(j int) uint16 {
		if j >= len(units) {
			return '/'
		}
		return units[j]
	}
	switch c := units[i]; {
	case c == 0:
		return "null character not allowed"
	case c == '/' && at(i-1) == '/':
		return "empty node name specified"
	case c == '.' && at(i+1) == '/' && (at(i-1) == '/' || at(i-1) == '.' && at(i-2) == '/'):
		return "relative paths not allowed"
	case c <= 0x1f, c >= 0x7f && c <= 0x9f, c >= 0xd800 && c <= 0xf8ff, c >= 0xfff0:
		return "invalid character"
	}
	return ""
}

// childPath returns the path of a znode's child.
func childPath(path, name string) string {
	if path == "/" {
		return path + name
	}
	return path + "/" + name
}
