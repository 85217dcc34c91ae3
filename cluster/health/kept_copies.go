package health

import (
	"cmp"
	"fmt"
	"slices"

	"troupe/wire"
	"troupe/wire/peermsg"
)

// Only the server that has kept a copy of its data knows of it, but any member may be asked for the health, or be given the
// acknowledgement. So the members pass the reports on, like those of lost writes. They store none: the copy has its own report.

// maxKeptCopies is how many of the latest reports a member knows.
const maxKeptCopies = 32

// MergeKeptCopies returns the union of two lists of reports, the latest first. A report is acknowledged or deleted if it is in
// either list, so all members converge.
func MergeKeptCopies(a, b []peermsg.KeptCopy) (merged []peermsg.KeptCopy) {
	for _, c := range slices.Concat(a, b) {
		i := slices.IndexFunc(merged, func(known peermsg.KeptCopy) bool { return known.Server == c.Server && known.Directory == c.Directory })
		if i < 0 {
			merged = append(merged, c)
			continue
		}
		merged[i].Acknowledged = merged[i].Acknowledged || c.Acknowledged
		merged[i].Deleted = merged[i].Deleted || c.Deleted
		merged[i].IsUncommittedTail = merged[i].IsUncommittedTail || c.IsUncommittedTail
	}
	slices.SortFunc(merged, func(a, b peermsg.KeptCopy) int {
		return cmp.Or(cmp.Compare(b.KeptAt, a.KeptAt), cmp.Compare(a.Server, b.Server), cmp.Compare(a.Directory, b.Directory))
	})
	return merged[:min(len(merged), maxKeptCopies)]
}

// CopiesToWarnOf returns the copies that are neither acknowledged nor deleted, and that no report of lost writes describes.
func CopiesToWarnOf(copies []peermsg.KeptCopy) []peermsg.KeptCopy {
	return slices.DeleteFunc(slices.Clone(copies), func(c peermsg.KeptCopy) bool {
		return c.Acknowledged || c.Deleted || c.Cause == peermsg.CopyDiverged
	})
}

// MarkUncommittedTails marks the longer imports of the servers that still ran ZooKeeper when a majority had been replaced in
// place. That majority had every committed write, so the rest is what ZooKeeper's leader has proposed without a quorum.
func MarkUncommittedTails(copies []peermsg.KeptCopy, ranZooKeeper func(wire.ServerID) bool) {
	for i, c := range copies {
		if c.Cause == peermsg.CopyLongerImport && c.Zxid.Epoch() == c.EnsembleImportZxid.Epoch() && ranZooKeeper(c.Server) {
			copies[i].IsUncommittedTail = true
		}
	}
}

// MayHoldLostWrites reports whether a copy may have committed writes that the ensemble lacks. A server whose tree differed
// had the leader's log.
func MayHoldLostWrites(c peermsg.KeptCopy) bool {
	return c.Cause != peermsg.CopyDigestMismatch && !c.IsUncommittedTail
}

// AddKeptCopies reports the members' copies: as a problem if MayHoldLostWrites, and otherwise as a warning. quote makes a path one word of a shell command.
func (r *Report) AddKeptCopies(copies []peermsg.KeptCopy, quote func(string) string) {
	for _, c := range CopiesToWarnOf(copies) {
		m, isMember := r.Member(c.Server)
		if !isMember {
			continue
		}
		address := m.ClientAddress
		for _, other := range r.Members { // the port of another member on the same host may be unknown
			address = cmp.Or(address, other.ClientAddress)
		}
		text := fmt.Sprintf("server %d may have data that the ensemble lacks: %s. "+
			"It keeps them in a copy, which this command on its machine compares with the ensemble: `troupe compare %s %s`. "+
			"See Quarantine directories in 'troupe help recovery'. Then delete the copy, or run 'troupe ensemble acknowledge'",
			c.Server, describeCopy(c.CopyContent), quote(c.Directory), quote(cmp.Or(address, "HOST:PORT")))
		if !MayHoldLostWrites(c) {
			r.Warnings = append(r.Warnings, text)
			continue
		}
		r.Problems = append(r.Problems, text)
		if r.Status == Healthy {
			r.Status = Degraded
		}
	}
}

// describeCopy says why a server has kept a copy of its data.
func describeCopy(c peermsg.CopyContent) string {
	switch c.Cause {
	case peermsg.CopyStandalone:
		return fmt.Sprintf("it had run standalone up to zxid %v, and nothing proves that the ensemble has those writes", c.Zxid)
	case peermsg.CopyUnproven:
		return fmt.Sprintf("it had committed writes up to zxid %v, and the leader's history does not show whether the ensemble has them", c.Zxid)
	case peermsg.CopyDigestMismatch:
		return fmt.Sprintf("its tree at zxid %v differed from the leader's", c.Zxid)
	case peermsg.CopyLongerImport:
		return fmt.Sprintf("its import ends at zxid %v, but the ensemble has begun from an import that ends at %v. The further writes may have been "+
			"acknowledged, or be an uncommitted tail, and are still in the imported files (ZooKeeper's version-2)", c.Zxid, c.EnsembleImportZxid)
	}
	return fmt.Sprintf("a snapshot has replaced its data at zxid %v (%.40q)", c.Zxid, c.Cause) // a cause of a later release
}
