//go:build !linux

package admission

// yieldThread does nothing, because Go has no portable call of sched_yield.
func yieldThread() {}
