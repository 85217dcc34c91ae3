//go:build integration

package pages

import (
	"strings"
	"testing"

	"troupe/bench/tests/servertest"
)

func TestTroubleshooting_DocumentedCommandsAnswerADevelopersQuestions(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	script := plain + "troupe cli create /app\ntroupe cli create /app/billing x ip:192.0.2.1:cdrwa\n"
	for _, heading := range []string{"## What does my application send, and what fails?", "## Why NoAuth?", "## Why did my watch not fire?"} {
		script += ": > notes\n" + strings.TrimSpace(substitute(t, commandsOf(t, "troubleshooting", heading), " --for 10s", "")) + ` 2> notes > lines &
until grep -q tracing notes; do kill -0 $!; sleep 0.1; done
printf 'get /app/confg\ncreate /app/billing/run x auth::cdrwa\nget -w /app/config\n' | troupe cli --auth digest:web:pw || true
kill $!
wait $!
cat lines
`
	}
	locks := commandsOf(t, "troubleshooting", "## Who leads, or holds a lock?")
	out := carryOut(t, script+"troupe lock /leaders/scheduler -- "+strings.TrimSpace(locks)+"\n"+commandsOf(t, "troubleshooting", "## Sessions expire"), nil)
	wantInOrder(t, out, "+ cat lines", "digest:web@127.0.0.1:", "/app/confg",
		"+ cat lines", "the ACL of /app/billing does not grant CREATE to ip:127.0.0.1, digest:web",
		"+ cat lines", "no watch is set", "/leaders/scheduler  holding", "No expiry is on record")
}
