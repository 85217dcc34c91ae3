//go:build !linux

package disk

// Disk is a stub: the recording FUSE file system exists only on Linux.
type Disk struct{}

// Mount returns ErrUnavailable, because the FUSE disk needs Linux.
func Mount(string) (*Disk, error) { return nil, ErrUnavailable }

// Enter returns ErrUnavailable, because the FUSE disk needs Linux.
func (*Disk) Enter() error { return ErrUnavailable }

// Steps returns no recorded operations, because the FUSE disk needs Linux.
func (*Disk) Steps() []*Step { return nil }

// Unmount returns ErrUnavailable, because the FUSE disk needs Linux.
func (*Disk) Unmount() (*Recording, error) { return nil, ErrUnavailable }

// StallSyncs does nothing, because the FUSE disk needs Linux.
func (*Disk) StallSyncs(string) (release func()) { return func() {} }

// Hang does nothing, because the FUSE disk needs Linux.
func (*Disk) Hang() (release func()) { return func() {} }
