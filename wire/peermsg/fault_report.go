package peermsg

import "troupe/wire"

// DiskFault is why a running server could not vote after a restart.
type DiskFault uint8

// The faults of a disk. A release treats one that it does not know as DiskDamaged. The values 4 and 5 are reserved: see
// faultEntry.
const (
	DiskOK      DiskFault = iota
	DiskDamaged           // a file is corrupt; the server still acknowledges writes
	DiskLost              // the data directory or the log is gone
	DiskStalled           // writes hang or fail
)

// ServerDiskFault is the fault of one server's disk.
type ServerDiskFault struct {
	Server wire.ServerID
	Fault  DiskFault
}

// BrokenLink says that Server has no link to the member Peer.
type BrokenLink struct{ Server, Peer wire.ServerID }

// Faults is what would keep servers that are connected to the leader from taking part in an election.
type Faults struct {
	Disks []ServerDiskFault
	Links []BrokenLink
	// NonMembers are the learners that the leader's membership lacks. Their own zoo.cfg may list them.
	NonMembers []wire.ServerID
}

// IsEmpty reports whether there is no fault.
func (f Faults) IsEmpty() bool {
	return len(f.Disks) == 0 && len(f.Links) == 0 && len(f.NonMembers) == 0
}

// FaultReport lists faults. A learner sends its own whenever they change, and always includes its disk. The leader sends
// all that it knows of before each ProgressReport, unless there are none.
type FaultReport struct {
	JoinAttemptID JoinAttemptID
	Faults        Faults
}

func (*FaultReport) kind() uint8 { return 40 }

func (m *FaultReport) code(c *coder) {
	codeUint(c, &m.JoinAttemptID)
	entries := m.Faults.entries()
	codeList(c, &entries, 2, func(e *faultEntry) {
		c.server(&e.server)
		codeUint(c, &e.code)
	})
	if c.packer == nil {
		m.Faults = faultsOf(entries)
	}
}

// faultEntry is an element of a FaultReport's encoding. Its code is a DiskFault, or one of the constants below.
type faultEntry struct {
	server wire.ServerID
	code   uint8
}

const (
	codeNonMember uint8 = 4
	codeLinkEnd   uint8 = 5
)

// entries encodes each broken link as two entries, one for each end, with masked ids. The disks come last.
func (f Faults) entries() (all []faultEntry) {
	for _, l := range f.Links {
		all = append(all, faultEntry{maskID(l.Server), codeLinkEnd}, faultEntry{maskID(l.Peer), codeLinkEnd})
	}
	for _, id := range f.NonMembers {
		all = append(all, faultEntry{id, codeNonMember})
	}
	for _, d := range f.Disks {
		all = append(all, faultEntry{d.Server, uint8(d.Fault)})
	}
	return all
}

// faultsOf reverses Faults.entries.
func faultsOf(entries []faultEntry) (f Faults) {
	for len(entries) > 1 && entries[0].code == codeLinkEnd && entries[1].code == codeLinkEnd {
		f.Links = append(f.Links, BrokenLink{maskID(entries[0].server), maskID(entries[1].server)})
		entries = entries[2:]
	}
	for _, e := range entries {
		switch e.code {
		case codeLinkEnd: // half a link says nothing
		case codeNonMember:
			f.NonMembers = append(f.NonMembers, e.server)
		default:
			f.Disks = append(f.Disks, ServerDiskFault{e.server, DiskFault(e.code)})
		}
	}
	return f
}

// maskID maps a server id to one below wire.Nobody, which no server has. It is its own inverse.
func maskID(id wire.ServerID) wire.ServerID { return wire.Nobody - 1 - id }
