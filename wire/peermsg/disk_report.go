package peermsg

import "troupe/wire"

// DiskFault is why a running server could not vote after a restart.
type DiskFault uint8

// The faults of a disk. A release treats one that it does not know as DiskDamaged.
const (
	DiskOK      DiskFault = iota
	DiskDamaged           // a file is corrupt; the server still acknowledges writes
	DiskLost              // the data directory or the log is gone
	DiskStalled           // writes hang or fail
	// NotAMember is set by the leader for a learner that its membership lacks. That server's own zoo.cfg may list it.
	NotAMember
)

// ServerDiskFault is the fault of one server's disk.
type ServerDiskFault struct {
	Server wire.ServerID
	Fault  DiskFault
}

// DiskReport lists disk faults. A learner sends its own whenever that changes. The leader sends all that it knows of
// before each ProgressReport, unless there are none.
type DiskReport struct {
	JoinAttemptID JoinAttemptID
	Faults        []ServerDiskFault
}

func (*DiskReport) kind() uint8 { return 40 }

func (m *DiskReport) code(c *coder) {
	codeUint(c, &m.JoinAttemptID)
	codeList(c, &m.Faults, 2, func(f *ServerDiskFault) {
		c.server(&f.Server)
		codeUint(c, &f.Fault)
	})
}
