//go:build !faults

package recipe

func planted(string) bool { return false }
