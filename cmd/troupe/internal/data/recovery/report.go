package recovery

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"time"

	"troupe/cluster/membership"
	"troupe/cluster/quorum"
	"troupe/cluster/restore"
	"troupe/wire"
	"troupe/wire/peermsg"
)

const (
	alreadyComplete = `The ensemble has been recovered already, so nothing was changed.
To recover it once more, as after another loss of its quorum or a move to other addresses, add --again. Never put that flag in a start script.
`
	needsServerLines = "ensemble.servers does not name the members. Replace the ensemble.* settings by a server.N line for each new member, " +
		"write each server's id to the file myid in its dataDir, and run this command again. Once all servers serve, put the settings back, " +
		"with a rolling restart. This server had the id %d, and the members were %s"
)

// printPlan says what a recovery would do, and what it may cost.
func printPlan(out io.Writer, q restore.Request, d *disk, r *peermsg.Recovery) {
	fmt.Fprintf(out, "This disk has %d znodes, up to zxid %v", d.data.Tree.Counts().Nodes, r.Zxid)
	if !d.lastWrite.IsZero() {
		fmt.Fprintf(out, ", last written at %s", d.lastWrite.UTC().Format(time.RFC3339))
	}
	fmt.Fprintln(out, ".")
	printMembers(out, "Old members", d.Members, "none are stored")
	printMembers(out, "New members", q.File, "this server alone, standalone")
	fmt.Fprintln(out, "All sessions end, and their ephemeral znodes are deleted.")
	if q.Copy {
		fmt.Fprintln(out, "The result is an independent ensemble, which sends the original nothing. Give it its own quorum secret and backup location.")
		return
	}
	printRisk(out, q, d)
	var leftOut []wire.ServerID
	for _, s := range d.Members.SortedByID() {
		if s.ID != d.ServerID && !q.File.Lists(s.ID) {
			leftOut = append(leftOut, s.ID)
		}
	}
	if len(leftOut) > 0 {
		fmt.Fprintf(out, "Left out: %s. Such a disk may be newer: to use it, list its server too, and remove that server later.\n", quorum.NameServers(leftOut))
	}
	fmt.Fprintln(out, "Disable each server that is left out, and the original of each copied disk: systemctl disable --now troupe\n"+
		"Otherwise a reboot starts them, and a quorum of those would serve stale data.\n"+
		"To reuse such a machine, first move the 'troupe' subdirectory of dataDir and dataLogDir to a safe place.\n"+
		"Move any directory 'version-2' there too, or the emptied servers would import ZooKeeper's old tree again.")
}

func printMembers(out io.Writer, title string, members membership.Membership, ifNone string) {
	fmt.Fprintf(out, "%s:\n", title)
	lines := membership.FormatLines(members.SortedByID())
	if len(lines) == 0 {
		lines = []string{ifNone}
	}
	for _, line := range lines {
		fmt.Fprintln(out, " ", line)
	}
}

func printRisk(out io.Writer, q restore.Request, d *disk) {
	if q.ListsFormerQuorum(d.Disk) {
		fmt.Fprintln(out, "No acknowledged write is lost if you recover the disks of a quorum of the old voters, as they were when the ensemble stopped.\n"+
			"With fewer disks, or older copies, some may be lost.")
	} else {
		fmt.Fprintln(out, "WARNING: the new members are no quorum of the old voters, so acknowledged writes may be lost.")
	}
	if !d.LogIntact {
		fmt.Fprintln(out, "WARNING: this disk's log is incomplete, so it does not count towards that quorum.")
	}
	if slices.Contains(q.File.Observers(), q.Self) {
		fmt.Fprintln(out, "The election does not wait for this server, which is an observer. If its disk may be the newest, make it a voter.")
	} else if q.File.Lists(q.Self) && !q.File.QuorumConfig().MayLead(q.Self) {
		fmt.Fprintln(out, "This server has weight 0, and cannot lead. If its disk may be the newest, give it a weight.")
	}
}

func nextSteps(q restore.Request) string {
	if len(q.File.Servers) < 2 {
		return "Start the server. Until then, --undo takes the recovery back.\n"
	}
	return "Run this command on every other new member, with or without data, and start the servers.\n" +
		"The first election waits for all voters, and takes the newest disk. Until then, --undo takes the recovery back.\n"
}

// describeForHistory describes a recovery for 'troupe events'.
func describeForHistory(q restore.Request, d *disk, r *peermsg.Recovery) string {
	detail := fmt.Sprintf("zxid %v, new voters: %s", r.Zxid, cmp.Or(quorum.JoinIDs(q.File.Voters(), " "), "standalone"))
	switch {
	case q.Copy:
		return detail + ", as a copy"
	case !q.ListsFormerQuorum(d.Disk):
		return detail + "; acknowledged writes may be lost"
	}
	return detail
}
