//go:build !linux

package disk

// Disk is a mounted file system. Only Linux has one.
type Disk struct{}

// Mount returns ErrUnavailable.
func Mount(string) (*Disk, error) { return nil, ErrUnavailable }

// Enter returns ErrUnavailable.
func (*Disk) Enter() error { return ErrUnavailable }

// Steps returns no steps.
func (*Disk) Steps() []*Step { return nil }

// Unmount returns ErrUnavailable.
func (*Disk) Unmount() (*Recording, error) { return nil, ErrUnavailable }

// StallSyncs does nothing.
func (*Disk) StallSyncs(string) (release func()) { return func() {} }
