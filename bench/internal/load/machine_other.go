//go:build !linux

package load

import "time"

func loopbackBytes() uint64 { return 0 }

func diskFlushes(string) uint64 { return 0 }

func diskBytesWritten(string) uint64 { return 0 }

func diskBusyTime(string) time.Duration { return 0 }

func readMachineCPU() machineCPU { return machineCPU{} }

func openedConnections() (float64, error) { return 0, errNoProc }
