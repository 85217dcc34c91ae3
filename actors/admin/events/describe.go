package events

import (
	"fmt"
	"strings"
	"time"

	"troupe/actors/telemetry/event"
	"troupe/cluster/quorum"
	"troupe/wire"
)

// derivedTexts has the text of each code that has no event.Type with a text.
var derivedTexts = map[string]string{
	codeStarted:        "server {server} started",
	codeStartedUnclean: "server {server} started; its previous process had crashed or was killed",
	codeStopped:        "server {server} was stopped",
	codeUpgraded:       "server {server} runs another release",
	codeDisconnected:   "{reporters} lost the connection to server {server}",
	codeReconnected:    "server {server} is connected again to {reporters}",
	codeUnavailable:    "server {server} has no leader, and accepts no writes",
	codeServing:        "server {server} serves clients",
	codeExpired:        "many sessions expired",
}

// causeTexts has the text of each cause; {server} is the previous leader.
var causeTexts = map[event.Cause]string{
	event.CauseStartup:           "the servers had started without a leader",
	event.CauseLeaderUnreachable: "the previous leader, server {server}, became unreachable",
	event.CauseLeaderLostQuorum:  "the previous leader, server {server}, lost contact with its quorum",
	event.CauseLeaderStopped:     "the previous leader, server {server}, was stopped",
	event.CauseLeaderFailed:      "the previous leader, server {server}, had an internal failure",
	event.CauseOperator:          "an operator moved the leadership away from server {server}",
	event.CauseLeaderRemoved:     "the previous leader, server {server}, was removed from the voters",
	event.CauseSlowDisk:          "the previous leader, server {server}, had a slow disk",
	event.CauseSlowLinks:         "the previous leader, server {server}, had slow network links",
	event.CauseLeaderSuperseded:  "the previous leader, server {server}, met a server with a more recent history",
	event.CauseDataDiverged:      "the servers' data differed under the previous leader, server {server}",
	event.CauseHandover:          "the previous leader, server {server}, handed over",
	event.CauseOther:             "the leadership of server {server} ended",
}

// sentence returns what has happened, without details. It is "" for a code of another release that this one lacks.
func sentence(e Event) string {
	if e.Code == codeLeaderElected {
		return fmt.Sprintf("server %d was elected leader of epoch %d: %s", e.Server, e.Epoch, withServer(causeTexts[e.Cause], e.PreviousLeader))
	}
	text := derivedTexts[e.Code]
	if t := event.Lookup(e.Code); t != nil && text == "" {
		text = t.Text
	}
	return strings.ReplaceAll(withServer(text, e.Server), "{reporters}", quorum.NameServers(e.ReportedBy))
}

// describe returns an event's Text.
func describe(e Event) string {
	text := sentence(e)
	if text == "" {
		return e.Text
	}
	if e.Detail != "" {
		text += " (" + e.Detail + ")"
	}
	switch {
	case e.Kind == event.KindExpiry:
		text += fmt.Sprintf(": %d sessions", e.Count)
	case e.Count > 1 && e.FirstTime.IsZero():
		text += fmt.Sprintf(", %d times", e.Count)
	case e.Count > 1:
		text += fmt.Sprintf(", %d times since %s", e.Count, e.FirstTime.Format(time.RFC3339))
	}
	return text
}

// Attributed returns an event's Text with its Path and its Operator.
func (e *Event) Attributed() string {
	text := e.Text
	if e.Path != "" {
		text += ": " + e.Path
	}
	if !e.Operator.IsZero() {
		text += ", " + e.Operator.String()
	}
	return text
}

func withServer(format string, id wire.ServerID) string {
	return strings.ReplaceAll(format, "{server}", fmt.Sprint(int64(id)))
}
