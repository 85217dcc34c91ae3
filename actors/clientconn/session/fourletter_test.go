package session

import (
	"fmt"
	"io"
	"testing"

	"troupe/actors/data/tree/responder"
)

// fakeWords answers with the word, its argument, and whether it was given statistics.
type fakeWords struct{ padding int }

func (w fakeWords) Answer(word string, arg []byte, d *responder.TreeStats) []byte {
	return append(fmt.Appendf(nil, "%s%s %t", word, arg, d != nil), pattern(w.padding)...)
}

func (fakeWords) NeedsTreeStats(word string) (bool, responder.Lists) {
	if word == "dump" {
		return true, responder.ListSessions
	}
	return word == "srvr", 0
}

func (fakeWords) Lookup(word string) (is, allowed bool) { return word != "azaz", word != "conf" }
func (fakeWords) AuditCommand(string, string)           {}

func (f *fixture) expectAnswer(want string) {
	f.Helper()
	if got, isClosed := f.read(); string(got) != want || !isClosed {
		f.Errorf("got %.40q (%d bytes), closed: %t; want %.40q (%d bytes) and a close", got, len(got), isClosed, want, len(want))
	}
}

func TestWord_IsAnsweredOnceAndEndsTheConnection(t *testing.T) {
	for _, c := range []struct {
		input, asks, answer, log string
		isUnavailable            bool
	}{
		{input: "ruok\n", answer: "ruok false"},
		{input: "ruok" + string(hello()), answer: "ruok false"},
		{input: "stmk12345678", answer: "stmk12345678 false"},
		{input: "srvr", asks: "tree GetStats", answer: "srvr true"},
		{input: "dump", asks: "role GetStats", answer: "dump true"},
		{input: "dump", isUnavailable: true, answer: "dump false"},
		{input: "conf", answer: "conf false", log: "4lw.commands.whitelist"},
		{input: "azaz", answer: "azaz false", log: "unknown four-letter word"},
	} {
		withFixture(t, func(f *fixture) {
			if c.isUnavailable {
				f.Tree, f.Role = nil, nil
			}
			f.send([]byte(c.input))
			f.expectMessages(c.asks)
			f.tell(&ReadFailed{io.EOF}) // as after the half-close of nc
			f.tell(&responder.TreeStats{}, &responder.TreeStats{})
			f.expectAnswer(c.answer)
			f.expectLog(c.log)
		})
	}
}

func TestWord_LongAnswerOutlastsTheLeader(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.FourLetterWords = fakeWords{padding: wordPieceBytes}
		f.send([]byte("dump"))
		f.tell(&LeaderLost{})
		f.expectMessages("tree GetStats, role GetStats")
		f.tell(&responder.TreeStats{}, &LeaderLost{}, &responder.TreeStats{})
		f.expectAnswer("dump true" + string(pattern(wordPieceBytes)))
	})
}
