package peermsg

// QuorumRules gives a learner the quorum rules of a static membership. The learner stores them before anything that it
// receives later. The leader sends the message only to a learner whose Hello has ConfigFile.Lines.
type QuorumRules struct {
	JoinAttemptID JoinAttemptID
	Rules         []string // see quorum.Static
}

func (*QuorumRules) kind() uint8 { return 41 }

func (m *QuorumRules) code(c *coder) {
	codeUint(c, &m.JoinAttemptID)
	codeList(c, &m.Rules, 1, c.text)
}

// ConfigFile is what a Hello says about the server's configuration file. It is zero for a self-managed server, which
// neither sends nor reads QuorumRules.
type ConfigFile struct {
	Lines string // the membership in the file, in the format of /zookeeper/config
	// HasStoredRules reports that the server counts votes by the rules that it got from a leader, not by Lines.
	HasStoredRules bool
	// WasInEffect reports that the stored rule has been that of Lines at some time since their last edit.
	WasInEffect bool
}

// EditOfKey is the key of a setting in the Hello of a server whose file has been edited. The value identifies the
// membership that was in effect before the edit.
const EditOfKey = "editOf"

// ChangedIDsKey is the key of a setting in the Hello of a server that finds machines renumbered. The value describes that
// for operators.
const ChangedIDsKey = "changedIds"

// ListedRule is the quorum rule that a peer's configuration file asks for, according to its Hello.
type ListedRule struct {
	Text string // "" if it is not known
	// SharesRules reports that the peer sends and reads QuorumRules. Otherwise it always counts votes by Text.
	SharesRules bool
}
