package servers

import "syscall"

// holdForks blocks this process from forking until the returned function is called.
func holdForks() (release func()) {
	syscall.ForkLock.RLock()
	return syscall.ForkLock.RUnlock
}
