package events

import (
	"fmt"
	"slices"
	"strings"

	"troupe/wire"
)

// eventTexts has the text of each event code; %[1]d is the server. Other events have their log line's message as detail.
var eventTexts = map[string]string{
	codeStarted:        "server %[1]d started",
	codeStartedUnclean: "server %[1]d started; its previous process had crashed or was killed",
	codeStopped:        "server %[1]d was stopped",
	codeUpgraded:       "server %[1]d runs another release",
	codeDisconnected:   "the connection to server %[1]d was lost",
	codeReconnected:    "server %[1]d is connected again",
	codeUnavailable:    "server %[1]d has no leader, and accepts no writes",
	codeServing:        "server %[1]d serves clients",

	"membership_changed":            "the membership changed",
	"cluster_version_raised":        "the cluster version was raised",
	"leadership_transfer_requested": "an operator asked server %[1]d for a leadership transfer",
	"step_down_requested":           "an operator asked server %[1]d to step down",
	"sessions_expired":              "many sessions expired",

	"memory_high":                "the memory of server %[1]d is nearly full",
	"memory_full":                "the memory of server %[1]d is full",
	"memory_recovered":           "server %[1]d has free memory again",
	"writes_refused_memory_full": "writes that add data are refused, because no quorum has free memory",
	"writes_accepted_again":      "writes that add data are accepted again",
	"client_memory_refused":      "server %[1]d is low on memory, and refuses a leaking client new ephemerals or sessions",
	"client_memory_evicted":      "server %[1]d is low on memory, and closed connections of a client that was filling it",
	"descriptors_evicted":        "server %[1]d is running out of file descriptors, and closed connections",
	"descriptors_refused":        "server %[1]d is running out of file descriptors, and refused connections",
	"slow_fsync":                 "the disk of server %[1]d is slow",
	"slow_request":               "server %[1]d answers requests slowly",
	"leader_disk_slow":           "the disk of the leader, server %[1]d, is much slower than the others",
}

// causeTexts has the text of each cause; %[1]d is the previous leader.
var causeTexts = map[Cause]string{
	CauseStartup:           "the servers had started without a leader",
	CauseLeaderUnreachable: "the previous leader, server %[1]d, became unreachable",
	CauseLeaderLostQuorum:  "the previous leader, server %[1]d, lost contact with its quorum",
	CauseLeaderStopped:     "the previous leader, server %[1]d, was stopped",
	CauseOperator:          "an operator moved the leadership away from server %[1]d",
	CauseLeaderRemoved:     "the previous leader, server %[1]d, was removed from the voters",
	CauseSlowDisk:          "the previous leader, server %[1]d, had a slow disk",
	CauseHandover:          "the previous leader, server %[1]d, handed over",
	CauseOther:             "the leadership of server %[1]d ended",
}

// describe returns an event's Text.
func describe(e Event) string {
	text, known := eventTexts[e.Code]
	switch {
	case e.Code == codeLeaderElected:
		text = fmt.Sprintf("server %d was elected leader of epoch %d: %s", e.Server, e.Epoch, withServer(causeTexts[e.Cause], int64(e.PreviousLeader)))
	case known:
		text = withServer(text, int64(e.Server))
	default:
		return fmt.Sprintf("server %d: %s", e.Server, e.Detail)
	}
	if e.Detail != "" {
		text += " (" + e.Detail + ")"
	}
	switch {
	case e.Kind == Expiry:
		text += fmt.Sprintf(": %d sessions", e.Count)
	case e.Count > 1:
		text += fmt.Sprintf(", %d times", e.Count)
	}
	return text
}

func withServer(format string, id int64) string {
	return strings.ReplaceAll(format, "%[1]d", fmt.Sprint(id))
}

// removesVoter reports whether a text of serverlist.Diff removes or demotes a server.
func removesVoter(diff string, id wire.ServerID) bool {
	return slices.ContainsFunc(strings.Split(diff, "; "), func(change string) bool {
		return change == fmt.Sprintf("-server.%d", id) || strings.HasPrefix(change, fmt.Sprintf("+server.%d=", id)) && strings.HasSuffix(change, ":observer")
	})
}
