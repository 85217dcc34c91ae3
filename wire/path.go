package wire

import (
	"strings"
	"unicode/utf8"
)

// ValidPath reports whether p is a valid znode path: absolute, without empty, "." or ".." components, without a
// trailing slash, and without control or surrogate characters. As in ZooKeeper's PathUtils.validatePath, characters are
// UTF-16 units, so those beyond the basic multilingual plane are invalid.
func ValidPath(p string) bool { return validPath(p, false) }

// ValidKeeperPath is like ValidPath, but also allows private-use characters and those above U+FFFF, such as emoji.
// ClickHouse puts table names into paths unescaped. U+FFFD stays invalid: the decoder turns bytes that are not UTF-8
// into it.
func ValidKeeperPath(p string) bool { return validPath(p, true) }

func validPath(p string, wide bool) bool {
	if p == "" || p[0] != '/' {
		return false
	}
	if p == "/" {
		return true
	}
	for rest := p[1:]; ; {
		name, after, more := strings.Cut(rest, "/")
		if name == "" || name == "." || name == ".." || !validName(name, wide) {
			return false
		}
		if !more {
			return true
		}
		rest = after
	}
}

func validName(name string, wide bool) bool {
	for i := 0; i < len(name); {
		if c := name[i]; c < utf8.RuneSelf {
			if c <= 0x1f || c == 0x7f {
				return false
			}
			i++
			continue
		}
		r, n := utf8.DecodeRuneInString(name[i:])
		if r <= 0x9f || r == utf8.RuneError || !wide && (r >= 0xd800 && r <= 0xf8ff || r >= 0xfff0) {
			return false
		}
		i += n
	}
	return true
}

// SplitPath returns the parent of a valid path and its last component. The parent of "/a" is "/". For
// the root both are "".
func SplitPath(p string) (parent, name string) {
	i := strings.LastIndexByte(p, '/')
	switch {
	case i < 0 || p == "/":
		return "", ""
	case i == 0:
		return "/", p[1:]
	}
	return p[:i], p[i+1:]
}
