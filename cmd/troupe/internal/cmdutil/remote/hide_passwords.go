package remote

import (
	"os"
	"strings"
	"unsafe"

	"troupe/wire/credentials"
)

// HidePasswordsInProcessList overwrites the passwords in the memory from which the kernel shows this process's command
// line to other users. os.Args keeps the original values. Call it first in main, before anything holds a part of os.Args.
func HidePasswordsInProcessList() {
	shown := os.Args // the runtime has not copied these strings
	os.Args = make([]string, len(shown))
	for i, arg := range shown {
		os.Args[i] = strings.Clone(arg)
	}
	for i, arg := range shown {
		memory := unsafe.Slice(unsafe.StringData(arg), len(arg))
		for at := max(len(arg)-len(passwordIn(os.Args[:i], os.Args[i])), 0); at < len(arg); at++ {
			memory[at] = 'x'
		}
	}
}

// passwordIn returns the end of an argument that is a password, or "". before are the arguments that precede it.
func passwordIn(before []string, arg string) string {
	isFlag := func(word string) bool { return word == "--auth" || word == "-auth" }
	name, value, hasValue := strings.Cut(arg, "=")
	switch n := len(before); {
	case hasValue && isFlag(name):
		return passwordOf(value)
	case n >= 1 && isFlag(before[n-1]):
		return passwordOf(arg)
	case n >= 1 && before[n-1] == "addauth" && strings.Contains(arg, ":"): // mistyped like the flag
		return passwordOf(arg)
	case n >= 2 && before[n-2] == "addauth" && !strings.Contains(before[n-1], ":"): // the shell's command
		return passwordOf(before[n-1] + ":" + arg)
	}
	return ""
}

func passwordOf(credential string) string {
	return strings.TrimPrefix(credential[len(credentials.WithoutPassword(credential)):], ":")
}
