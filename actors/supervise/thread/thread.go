// Package thread runs functions that change their OS thread permanently: they move it to a namespace or a cgroup, or
// pin it to CPUs.
package thread

import "runtime"

// GoLocked runs a function in a new goroutine that is locked to an OS thread. The thread exits when the function
// returns, unless the function has unlocked it.
func GoLocked(do func()) { start(do, make(chan struct{})) }

// start runs a function in a goroutine that is locked to an OS thread other than the main thread. It closes the channel
// once the goroutine has such a thread.
func start(do func(), placed chan struct{}) {
	go func() {
		runtime.LockOSThread()
		if isMain() {
			// Go never ends the main thread, and /proc/self shows that thread's namespaces and cgroups. While this
			// goroutine holds it, a new goroutine must get another thread.
			start(do, placed)
			<-placed
			runtime.UnlockOSThread()
			return
		}
		close(placed)
		do()
	}()
}

// RunLocked is like GoLocked, but waits for the function and returns its error.
func RunLocked(do func() error) error {
	done := make(chan error)
	GoLocked(func() { done <- do() })
	return <-done
}
