package keeper

import (
	"fmt"
	"math"
	"net"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"troupe/actors/internal/config/keeperfile"
	"troupe/cluster/membership"
	"troupe/wire"
)

const coordinationSettingsPath = keeperServer + "coordination_settings."

// translateDirectories translates the snapshot and log directories. Troupe's files are in a subdirectory of each.
func (t *translator) translateDirectories() {
	for _, d := range []struct{ key, kind, folder string }{{"dataDir", "snapshot", "snapshots"}, {"dataLogDir", "log", "logs"}} {
		own := keeperServer + d.kind + "_storage_path"
		s := t.firstPresent(own, keeperServer+d.kind+"_storage_disk", keeperServer+"storage_path", "path")
		switch {
		case s.path == own && s.exists():
			t.copySetting(d.key, s)
		case strings.HasSuffix(s.path, "_disk"):
			t.refuse(t.entry(s), "Troupe does not support disks: name a directory with "+own)
			t.setKey(d.key, d.folder, s)
		default:
			t.setKey(d.key, filepath.Join(s.textOr("/var/lib/clickhouse-keeper"), d.folder), s)
		}
	}
}

// servers translates raft_configuration and server_id.
func (t *translator) servers() {
	raft, id := t.get(keeperServer+"raft_configuration"), t.get(keeperServer+"server_id")
	for _, d := range [][2]string{{"tickTime", "2000"}, {"initLimit", "10"}, {"syncLimit", "5"}} {
		t.setKey(d[0], d[1], raft)
	}
	ownHost, numbers, grows := "", []int(nil), false
	own, err := strconv.Atoi(id.textOr(""))
	for _, e := range raftServers(raft.Element) {
		server := t.markRead(raft.child(e, e.Name))
		n, host, ok := t.raftServer(server, numbers)
		t.startAsFollower(server, ok && n == own)
		t.RejectedKeys[AnyServerKey] = t.RejectedKeys[AnyServerKey] || !ok
		numbers = append(numbers, n)
		if ok && n == own {
			ownHost = host
		}
	}
	switch {
	case t.root.Find(id.path) == nil:
		t.missingKey(id.path, "not set; want the id of this server in raft_configuration")
	case !id.exists():
	case err != nil || own < 0:
		t.invalidValue(t.entry(id), "want a number: the id of this server in raft_configuration")
	case ownHost == "" && !t.RejectedKeys[AnyServerKey]:
		t.invalidValue(t.entry(id), "raft_configuration has no server with this id")
	default:
		t.ServerID = wire.ServerID(own)
	}
	if s := t.get(keeperServer + "enable_reconfiguration"); t.parseBool(s, false) {
		t.setKey("reconfigEnabled", "true", s)
		t.setKey("standaloneEnabled", "false", s)
		grows = true
	}
	if ownHost != "" && (len(numbers) > 1 || grows) {
		t.listenForServers(ownHost)
	}
}

// raftServers returns the server elements of raft_configuration. As in Keeper, these are all elements whose names begin
// with "server".
func raftServers(raft *keeperfile.Element) []*keeperfile.Element {
	if raft == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(raft.Children), func(e *keeperfile.Element) bool { return !strings.HasPrefix(e.Name, "server") })
}

// raftServer translates a server of raft_configuration into a server.N key. earlier has the ids already in use.
func (t *translator) raftServer(s setting, earlier []int) (id int, host string, ok bool) {
	if !s.exists() {
		return -1, "", false
	}
	if slices.ContainsFunc([]string{"id", "hostname", "port"}, func(name string) bool { return len(s.ChildrenNamed(name)) > 1 }) {
		t.refuse(t.entry(s), "want one id, one hostname and one port; each server needs an element of its own")
		s.Children = nil
		return -1, "", false
	}
	number, name, port := t.readChild(s, "id"), t.readChild(s, "hostname"), t.readChild(s, "port")
	if !number.exists() || !name.exists() || !port.exists() {
		if s.Find("id") == nil || s.Find("hostname") == nil || s.Find("port") == nil {
			t.refuse(t.entry(s), "want an id, a hostname and a port")
		}
		return -1, "", false
	}
	id, hasID := t.parseInt(t.entry(number), 0, math.MaxInt32, "a server id")
	host, hasHost := t.peerHost(name)
	at, hasPort := t.parseInt(t.entry(port), 1, 65535, "a port")
	if hasID && slices.Contains(earlier, id) {
		t.invalidValue(t.entry(number), "another server has this id")
		hasID = false
	}
	if !hasID || !hasHost || !hasPort {
		return -1, "", false
	}
	role := membership.Participant
	if !t.parseBool(t.readChild(s, "can_become_leader"), true) {
		role = membership.Observer
	}
	if priority := s.Find("priority"); priority != nil && priority.Text == "0" {
		t.readChild(s, "priority")
		t.Settings.PriorityZeroServers = append(t.Settings.PriorityZeroServers, wire.ServerID(id))
	}
	election := membership.KeeperServer(wire.ServerID(id), host, at, role).ElectionPort
	t.setKey(fmt.Sprint("server.", id), fmt.Sprintf("%s:%d:%v", net.JoinHostPort(host, strconv.Itoa(at)), election, role), s)
	return id, host, true
}

func (t *translator) peerHost(s setting) (string, bool) {
	h, err := membership.ParseHost(s.Text)
	if err != nil {
		t.invalidValue(t.entry(s), err.Error())
	}
	return h, err == nil
}

// defaultWords is Keeper's default allow list, without the four-letter words that Troupe lacks.
const defaultWords = "apiv,conf,cons,crst,csnp,dirs,envi,ftfl,isro,lgif,mntr,rqld,ruok,srst,srvr,stat,wchs,ydld"

// defaultMaxRequest is the request size limit in bytes if the file sets none. Keeper is unlimited by default, and an
// insert into a KeeperMap table is one request.
const defaultMaxRequest = 16 << 20

// translateTuning translates limits and timeouts, with Keeper's defaults for those that the file does not set.
func (t *translator) translateTuning() {
	longest, shortest := t.get(coordinationSettingsPath+"session_timeout_ms"), t.get(coordinationSettingsPath+"min_session_timeout_ms")
	most, least := longest.textOr("100000"), shortest.textOr("10000")
	if a, err := strconv.Atoi(most); err == nil && a > 0 {
		if b, err := strconv.Atoi(least); err == nil {
			least = strconv.Itoa(min(a, b)) // a minimum session timeout above the maximum is lowered to the maximum
		}
	}
	t.setKey("maxSessionTimeout", most, longest)
	t.setKey("minSessionTimeout", least, shortest)
	t.copyQuantity("snapCount", t.get(coordinationSettingsPath+"snapshot_distance"))
	if s := t.get(coordinationSettingsPath + "force_sync"); !t.parseBool(s, true) {
		t.setKey("forceSync", "no", s)
	}
	size := t.get(coordinationSettingsPath + "max_request_size")
	t.setKey("jute.maxbuffer", strconv.Itoa(defaultMaxRequest), size)
	if size.textOr("0") != "0" {
		t.copyQuantity("jute.maxbuffer", size)
	}
	if s := t.get(keeperServer + "max_memory_usage_soft_limit_ratio"); s.exists() {
		if ratio, err := strconv.ParseFloat(s.Text, 64); err == nil && ratio >= 0 && ratio <= 1 {
			t.setKey("memory.fullAt", fmt.Sprint(math.Round(ratio*100)), s)
		} else {
			t.invalidValue(t.entry(s), "want a number from 0 to 1")
		}
	}
	if s := t.get(keeperServer + "max_memory_usage_soft_limit"); s.exists() {
		var err error
		t.Settings.MemorySoftLimit, err = strconv.ParseInt(s.Text, 10, 64)
		if err != nil || t.Settings.MemorySoftLimit < 0 {
			t.invalidValue(t.entry(s), "want a number of bytes")
		} else if t.Settings.MemorySoftLimit > 0 { // an absolute soft limit replaces the ratio
			t.setKey("memory.fullAt", "90", s)
		}
	}
	if s := t.get(coordinationSettingsPath + "quorum_reads"); t.parseBool(s, false) {
		t.setKey("linearizableReads", "true", s)
	}
	t.copySetting("znode.container.checkIntervalMs", t.get(coordinationSettingsPath+"container_gc_period_ms"))
	unused := t.get(coordinationSettingsPath + "container_gc_max_never_used_interval_ms")
	t.setKey("znode.container.maxNeverUsedIntervalMs", unused.textOr("0"), unused)
	t.copySetting("DigestAuthenticationProvider.superDigest", t.get(keeperServer+"superdigest"))
	t.copySetting("keeper.availabilityZone", t.firstPresent(keeperServer+"availability_zone.value", "placement.availability_zone"))
	list := t.firstPresent(keeperServer+"four_letter_word_allow_list", keeperServer+"four_letter_word_white_list")
	t.setKey("4lw.commands.whitelist", list.textOr(defaultWords+",hlth"), list) // 'troupe ensemble health' needs hlth, which reveals no more than mntr and conf
	t.Settings.AllowList = list.textOr(defaultWords)
}

// quantityPattern matches a number with a suffix, as coordination_settings allows it: 100K is 100,000 and 1Mi is 1,048,576.
var quantityPattern = regexp.MustCompile(`^(\d{1,9})([kKMG])(i?)$`)

// copyQuantity sets the zoo.cfg key to the value of a numeric Keeper setting, expanding a suffix such as K or Mi.
func (t *translator) copyQuantity(name string, s setting) {
	m := quantityPattern.FindStringSubmatch(s.textOr(""))
	if m == nil {
		t.copySetting(name, s)
		return
	}
	n, _ := strconv.ParseInt(m[1], 10, 64) // cannot fail: the pattern allows at most nine digits
	for range 1 + strings.Index("KMG", strings.ToUpper(m[2])) {
		n *= map[string]int64{"": 1000, "i": 1024}[m[3]]
	}
	t.setKey(name, strconv.FormatInt(n, 10), s)
}

// translateAccessControl translates the Keeper settings for access control: cleanup_old_and_ignore_new_acl and umask.
func (t *translator) translateAccessControl() {
	if s := t.get(keeperServer + "cleanup_old_and_ignore_new_acl"); t.parseBool(s, false) {
		t.setKey("skipACL", "yes", s)
		t.warn(t.entry(s), "ACLs are not checked, but unlike in Keeper they are still stored, and apply again without this key")
	}
	if s := t.get("umask"); s.exists() {
		mask, err := strconv.ParseUint(s.Text, 8, 9)
		t.Settings.Umask = int(mask)
		if err != nil {
			t.invalidValue(t.entry(s), "want an octal number, such as 077")
		}
	}
}

// translateFeatureFlags translates feature_flags. Only features that the file disables are hidden from clients; all others are
// announced, even those that Keeper disables by default.
func (t *translator) translateFeatureFlags() {
	flags := t.get(keeperServer + "feature_flags")
	if !flags.exists() {
		return
	}
	for _, e := range flags.Children {
		s, feature := flags.child(e, e.Name), wire.Feature(e.Name)
		switch {
		case feature == 0:
		case !t.parseBool(t.markRead(s), true):
			t.HiddenFeatures |= feature & wire.AllFeatures
		case feature&wire.AllFeatures == 0:
			t.warn(t.entry(s), "ignored: Troupe does not support this feature, and ClickHouse works without it")
		}
	}
}
