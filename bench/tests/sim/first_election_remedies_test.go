//go:build integration

package sim

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"troupe/actors/ensemble/reason"
	"troupe/cluster/quorum"
	"troupe/wire"
)

// The operator of a first election reads the text of a status, and does what it says, and nothing else. So a remedy that the
// text does not name is never applied, and a status that asks for the same thing twice fails the case. The operator knows
// only which machine is lost, which servers have data, and which data are worth most.

const (
	maxFirstElectionRemedies = 6
	// maxWaitWithoutAdvice allows for the failed attempts to synchronize after which a status names their cause.
	maxWaitWithoutAdvice = 8 * initTimeout
)

// advice is the status of a server, and the part of it that an instruction has matched.
type advice struct {
	server *node
	text   string   // the whole text
	code   string   // the status code
	match  []string // the submatches
}

// instruction is a phrase of a status, and what the operator does on reading it. follow returns what it has done, or "" if
// the phrase has a condition that does not hold.
type instruction struct {
	phrase *regexp.Regexp
	follow func(*firstElectionRun, advice) string
}

// instructions are ordered so that a remedy for one server precedes one for all.
var instructions = []instruction{
	{regexp.MustCompile(`[Ss]top server (\d+), run 'troupe ensemble recover( --again)?' on it, and start it(?:.*--undo on server (\d+))?`),
		(*firstElectionRun).recoverOne},
	{regexp.MustCompile(`[Ss]top server (\d+), move the 'troupe' subdirectory`), (*firstElectionRun).emptyOne},
	{regexp.MustCompile(`the side that you give up|the server that has the wrong disk|choose the server whose data to keep|` +
		`[Ss]top the side that should not run|To discard the imported data`), (*firstElectionRun).emptyOneSide},
	{regexp.MustCompile(`undo the restore on server (\d+)\. To use the backup instead, stop every server that was not restored, and restore the same backup`),
		(*firstElectionRun).resolveRestore},
	{regexp.MustCompile(`Stop the servers that have the wrong backup, and restore the right one there`), (*firstElectionRun).restoreLatestBackup},
	{regexp.MustCompile(`restore its backup on server (\d+), or undo the restore there`), (*firstElectionRun).emptyOne},
	{regexp.MustCompile(`see Diverged logs`), (*firstElectionRun).emptyAndTrust},
	{regexp.MustCompile(`If it is permanently lost, restart each server that reports this code`), (*firstElectionRun).restartWithoutLost},
	{regexp.MustCompile(`If they are permanently lost, .*set trustEmptyServers=true on them`), (*firstElectionRun).trustEmptyVoters},
	{regexp.MustCompile(`To bootstrap an empty ensemble instead, .* --undo' on each`), (*firstElectionRun).undoAll},
	{regexp.MustCompile(`To bootstrap a new ensemble instead, .* set trustEmptyServers=true`), (*firstElectionRun).trustToBootstrap},
	{regexp.MustCompile(`If no server has data, see A majority has lost its data`), (*firstElectionRun).emptyAll},
	{regexp.MustCompile(`(If they are permanently lost, |To do without a server, )?(delete [a-z ]+ in every zoo.cfg, )?` +
		`stop the servers, run 'troupe ensemble recover( --again)?' on each, even an empty one`), (*firstElectionRun).recoverAll},
	// The command's help has the same steps.
	{regexp.MustCompile(`(If a majority is permanently lost) or has moved, (see|use) 'troupe ensemble recover( --again)?`), (*firstElectionRun).recoverAll},
	{regexp.MustCompile(`still counts by the voters ([\d ]+), which .* Give server (\d+) the lines of those voters( and its own line with ':observer')?`),
		(*firstElectionRun).joinStoredVoters},
}

// followAdvice applies one remedy. The seed decides whose status the operator reads first.
func (r *firstElectionRun) followAdvice() {
	w := r.w
	waiting := slices.DeleteFunc(r.running(), func(n *node) bool { return n.serving })
	first := int(w.o.Seed) % max(1, len(waiting))
	if !r.awaitPromise(waiting) && slices.ContainsFunc(slices.Concat(waiting[first:], waiting[:first]), r.followStatus) {
		r.lastChange = w.now
	}
	if len(r.remedies) > maxFirstElectionRemedies || w.now > r.lastChange+maxWaitWithoutAdvice {
		w.fail(RepairAdviceRestoresService, "the remedies %q do not restore service: %s", r.remedies, r.describeStatuses())
	}
}

// followStatus applies the remedy in a server's status, and reports whether there is one.
func (r *firstElectionRun) followStatus(n *node) bool {
	status := n.status()
	for _, i := range instructions {
		match := i.phrase.FindStringSubmatch(status.Text)
		if match == nil {
			continue
		}
		done := i.follow(r, advice{server: n, text: status.Text, code: status.Code, match: match})
		if done == "" {
			continue
		}
		r.w.tracef("REMEDY: %s, because %v says: %s", done, n, status.Text)
		remedy := fmt.Sprintf("%s on %v: %s", status.Code, n, done)
		if slices.Contains(r.remedies, remedy) {
			r.w.fail(RepairAdviceRestoresService, "after the remedies %q, %v asks again for what was done: %s", r.remedies, n, status.Text)
		}
		r.remedies = append(r.remedies, remedy)
		return true
	}
	return false
}

func (r *firstElectionRun) describeStatuses() (all string) {
	for _, n := range r.running() {
		if n.serving {
			all += fmt.Sprintf("\n%v serves", n)
		} else {
			all += fmt.Sprintf("\n%v: %s", n, n.status().Text)
		}
	}
	return all
}

// awaitPromise reports whether a server promises to go on by itself, and fails the run if it does so for too long. The time
// counts from the first such status, and not from the last remedy: the wait begins again when its quorum breaks up.
func (r *firstElectionRun) awaitPromise(waiting []*node) bool {
	w := r.w
	i := slices.IndexFunc(waiting, func(n *node) bool { return n.status().Code == reason.AwaitingVoter.Code() })
	switch {
	case i < 0 || r.hasRefusals():
		r.promisedSince = 0
		return false
	case r.promisedSince == 0:
		r.promisedSince = w.now
	case w.now >= r.promisedSince+remedyTime:
		w.fail(RepairAdviceRestoresService, "%v still promises to go on by itself: %s", waiting[i], w.describeAll())
	}
	return true
}

func (r *firstElectionRun) hasRefusals() bool {
	return slices.ContainsFunc(r.running(), func(n *node) bool {
		return slices.ContainsFunc(r.running(), func(o *node) bool { return o != n && n.streams[o.id] == nil && n.refusalOf(o) != nil })
	})
}

// recoverOne recovers a server that a recovery has left out. If the command would refuse, it undoes the recovery instead.
func (r *firstElectionRun) recoverOne(a advice) string {
	n := r.named(a.match[1])
	again := a.match[2] != ""
	isUnservedImport := n.disk.imported && n.disk.recovery == nil && n.disk.restore.ID == ""
	switch {
	case !n.serving && !isUnservedImport:
		return r.restart("recover"+a.match[2], []*node{n}, func(n *node) { r.recover(n, again) })
	case a.match[3] == "":
		return ""
	}
	return r.restart("undo", []*node{r.named(a.match[3])}, r.undoRecovery)
}

func (r *firstElectionRun) emptyOne(a advice) string {
	return r.restart("empty", []*node{r.named(a.match[1])}, r.moveDataAside)
}

// emptyOneSide empties the less valuable of the two servers that the status names. If one is lost, the choice is made.
func (r *firstElectionRun) emptyOneSide(a advice) string {
	sides := r.sidesIn(a)
	if i := slices.IndexFunc(sides, func(n *node) bool { return n.decommissioned }); i >= 0 {
		r.giveUp(sides[i])
		if !strings.Contains(a.text, "Then start all servers") {
			return ""
		}
		return r.restart("restart", r.running(), func(*node) {})
	}
	return r.restart("empty", []*node{leastValuable(sides)}, r.moveDataAside)
}

// resolveRestore keeps the more valuable side. The backup was restored on an empty machine, so the undo empties it.
func (r *firstElectionRun) resolveRestore(a advice) string {
	restored := r.named(a.match[1])
	if leastValuable(r.sidesIn(a)) == restored {
		return r.restart("undo the restore", []*node{restored}, r.moveDataAside)
	}
	others := r.those(func(n *node) bool { return n.disk.restore.ID != restored.disk.restore.ID })
	return r.restart("restore", others, func(n *node) {
		r.giveUp(n)
		if restored.disk.restore.ID == r.disks.byKind[importedDisk].restore.ID {
			r.disks.give(n, importedDisk, false)
		} else {
			n.install(firstDisk(n, fromBackup))
		}
	})
}

func (r *firstElectionRun) restoreLatestBackup(advice) string {
	latest := r.disks.byKind[importedDisk].restore.ID
	wrong := r.those(func(n *node) bool { return n.disk.restore.ID != "" && n.disk.restore.ID != latest })
	return r.restart("restore", wrong, func(n *node) {
		r.giveUp(n)
		r.disks.give(n, importedDisk, false)
	})
}

// emptyAndTrust follows the section Diverged logs of the manual.
func (r *firstElectionRun) emptyAndTrust(a advice) string {
	return r.restart("empty and trust", []*node{a.server}, func(n *node) {
		r.moveDataAside(n)
		trust(n)
	})
}

func (r *firstElectionRun) restartWithoutLost(a advice) string {
	if !r.areLost(a.server.diagnose().Wait.Servers) {
		return ""
	}
	return r.restart("restart", r.those(func(n *node) bool { return !n.serving && n.status().Code == a.code }), func(*node) {})
}

func (r *firstElectionRun) trustEmptyVoters(a advice) string {
	d := a.server.diagnose()
	if !r.areLost(d.Wait.Servers) {
		return ""
	}
	return r.restart("trust", r.those(func(n *node) bool { return slices.Contains(d.EmptyVoters, n.id) }), trust)
}

func (r *firstElectionRun) undoAll(advice) string {
	if !r.allAreEmpty() {
		return ""
	}
	for _, n := range r.w.nodes {
		r.giveUp(n)
	}
	return r.restart("undo", r.running(), r.undoRecovery)
}

func (r *firstElectionRun) trustToBootstrap(a advice) string {
	if !r.allAreEmpty() {
		return ""
	}
	return r.restart("trust", []*node{a.server}, trust)
}

// emptyAll follows the section A majority has lost its data of the manual, for an operator without a backup.
func (r *firstElectionRun) emptyAll(advice) string {
	if !r.allAreEmpty() {
		return ""
	}
	return r.restart("empty", r.running(), r.moveDataAside)
}

// recoverAll recovers every server. The submatches are the condition that servers are lost, the words that ask to delete
// their lines, and the flag.
func (r *firstElectionRun) recoverAll(a advice) string {
	if a.match[1] != "" && !r.areLost(a.server.diagnose().Unreachable) {
		return ""
	}
	var file quorum.Config
	for _, n := range r.w.nodes[:r.w.plan.Servers] {
		if n.decommissioned && a.match[2] != "" {
			r.giveUp(n)
		} else {
			file.Voters = append(file.Voters, n.id)
		}
	}
	return r.restart("recover"+a.match[3], r.running(), func(n *node) {
		n.file = file
		r.recover(n, a.match[3] != "")
	})
}

// joinStoredVoters gives a server the voters that another one counts by, until it serves. The submatches are those voters, the
// server, and the words that make it an observer.
func (r *firstElectionRun) joinStoredVoters(a advice) string {
	n := r.named(a.match[2])
	original := n.file
	var file quorum.Config
	for id := range strings.FieldsSeq(a.match[1]) {
		file.Voters = append(file.Voters, r.named(id).id)
	}
	if a.match[3] != "" {
		file.Observers = []wire.ServerID{n.id}
	}
	var restoreLines func()
	restoreLines = func() {
		if !n.serving {
			r.w.after(pollInterval, restoreLines)
			return
		}
		r.restart("restore the lines", []*node{n}, func(n *node) { n.file = original })
		r.lastChange = r.w.now
	}
	r.lastFailure = r.w.now + remedyTime // the run must not end before the lines are restored
	r.w.after(pollInterval, restoreLines)
	return r.restart("give the stored voters", []*node{n}, func(n *node) { n.file = file })
}

// restart stops servers, changes them, and starts them. It returns a description of that, or "" if there are no servers.
func (r *firstElectionRun) restart(what string, servers []*node, change func(*node)) string {
	if len(servers) == 0 {
		return ""
	}
	for _, n := range servers {
		r.w.stop(n)
	}
	for _, n := range servers {
		change(n)
		n.boot()
	}
	return fmt.Sprint(what, " ", servers)
}

func trust(n *node) { n.trustsEmptyServers = true }

// recover runs the command. It says that an older copy may cost writes, and a disk that has gone on without a voter has
// warned that it may be one.
func (r *firstElectionRun) recover(n *node, again bool) {
	for _, id := range n.disk.absentVoters {
		r.giveUp(r.w.nodes[id])
	}
	if !n.awaitsFirstElection() {
		r.beforeRecovery[n] = n.disk.clone()
	}
	n.recover(again)
}

func (r *firstElectionRun) undoRecovery(n *node) {
	if n.awaitsFirstElection() {
		n.install(r.beforeRecovery[n])
	}
	n.disk.awaitsRecovery = false
}

func (n *node) awaitsFirstElection() bool { return n.disk.recovery != nil && n.disk.imported }

func (r *firstElectionRun) moveDataAside(n *node) {
	r.giveUp(n)
	n.disk.wipe()
}

// giveUp exempts a server's writes from the check, because a remedy has told the operator that they are lost.
func (r *firstElectionRun) giveUp(n *node) {
	last, _ := n.disk.log.last()
	maps.Copy(r.givenUp, n.disk.writes(last))
}

func (r *firstElectionRun) those(test func(*node) bool) []*node {
	return slices.DeleteFunc(r.running(), func(n *node) bool { return !test(n) })
}

func (r *firstElectionRun) allAreEmpty() bool {
	return !slices.ContainsFunc(r.running(), func(n *node) bool { return !n.disk.isEmpty() })
}

func (r *firstElectionRun) areLost(ids []wire.ServerID) bool {
	return len(ids) > 0 && !slices.ContainsFunc(ids, func(id wire.ServerID) bool { return !r.w.nodes[id].decommissioned })
}

func (r *firstElectionRun) named(id string) *node {
	i, err := strconv.Atoi(id)
	if err != nil {
		panic(err)
	}
	return r.w.nodes[i]
}

var serverNames = regexp.MustCompile(`servers? (\d+)(?: and (\d+))?`)

// sidesIn returns the two servers that the status names last before the remedy, or else first after it.
func (r *firstElectionRun) sidesIn(a advice) (sides []*node) {
	before, after, _ := strings.Cut(a.text, a.match[0])
	earlier := serverNames.FindAllStringSubmatch(before, -1)
	slices.Reverse(earlier)
	for _, match := range append(earlier, serverNames.FindAllStringSubmatch(after, -1)...) {
		for _, id := range match[1:] {
			if id != "" && len(sides) < 2 && !slices.Contains(sides, r.named(id)) {
				sides = append(sides, r.named(id))
			}
		}
	}
	return sides
}

// leastValuable returns the server with the fewest others serving beside it, and then with the fewest writes.
func leastValuable(servers []*node) *node {
	worth := func(n *node) int {
		last, _ := n.disk.log.last()
		return len(n.disk.writes(last)) + 1000*len(slices.DeleteFunc(n.servingGroup(), func(o *node) bool { return !o.serving }))
	}
	return slices.MinFunc(servers, func(a, b *node) int { return worth(a) - worth(b) })
}
