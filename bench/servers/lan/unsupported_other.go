//go:build !linux

package lan

import "errors"

const mtu = 1500

var errNeedsLinux = errors.New("a private network needs Linux")

func newHost(int) (*host, error) { return nil, errNeedsLinux }

// Private returns an error, because network namespaces exist only on Linux.
func Private() (inside bool, status int, err error) { return false, 0, errNeedsLinux }

// Enter returns an error, because network namespaces exist only on Linux.
func (l *LAN) Enter(int) error { return errNeedsLinux }

// UseHostsFile returns an error, because mount namespaces exist only on Linux.
func UseHostsFile(string) error { return errNeedsLinux }

// UseResolvConf returns an error, like UseHostsFile.
func UseResolvConf(string) error { return errNeedsLinux }

func (l *LAN) setMTU(int, uint32) error { return errNeedsLinux }

func (h *host) close() error { return h.tun.Close() }
