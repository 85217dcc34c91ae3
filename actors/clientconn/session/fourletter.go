package session

import (
	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/data/tree/responder"
	"troupe/actors/internal/data/tree"
	"troupe/actors/internal/telemetry/disconnects"
)

func (s *Session) onWord(c actor.Context, m *FourLetterWord) {
	s.countReceived(1)
	s.state, s.word = phaseAnsweringWord, m
	stats, lists := s.o.FourLetterWords.NeedsTreeStats(m.FourLetterWord)
	if s.o.Tree == nil || !stats {
		s.answerWord(c, nil)
		return
	}
	s.requestTreeStats(c, lists)
}

// requestTreeStats requests the tree statistics that a four-letter word needs. Session lists are requested through the leader
// or follower actor, because a leader adds the expiry times.
func (s *Session) requestTreeStats(c actor.Context, lists responder.Lists) {
	who := s.o.Tree
	if lists != 0 && s.o.Role != nil {
		who = s.o.Role
	}
	c.Request(who, &tree.GetStats{Lists: lists})
}

// wordPieceBytes is how much of an answer is copied, and encrypted, at a time.
const wordPieceBytes = 1 << 20

func (s *Session) answerWord(c actor.Context, d *responder.TreeStats) {
	s.state = phaseSendingWord
	words, word := s.o.FourLetterWords, s.word
	if _, lists := words.NeedsTreeStats(word.FourLetterWord); lists == 0 || d == nil {
		s.onWordFormatted(c, &wordFormatted{words.Answer(word.FourLetterWord, word.Arg, d)})
		return
	}
	// To sort millions of paths takes so long that the actor would count as stuck.
	self, root := c.Self(), c.ActorSystem().Root
	go func() { root.Send(self, &wordFormatted{words.Answer(word.FourLetterWord, word.Arg, d)}) }()
}

func (s *Session) onWordFormatted(c actor.Context, m *wordFormatted) {
	if s.state != phaseSendingWord {
		return
	}
	s.o.FourLetterWords.AuditCommand(s.word.FourLetterWord, s.o.RemoteIP)
	s.countSent(1)
	s.unsentAnswer = m.answer
	s.sendWordAnswer(c)
}

// sendWordAnswer writes pieces of the answer until the socket is full. It is called again when the socket has taken them.
func (s *Session) sendWordAnswer(c actor.Context) {
	for len(s.unsentAnswer) > 0 {
		if s.out.draining {
			return
		}
		piece := s.unsentAnswer[:min(len(s.unsentAnswer), wordPieceBytes)]
		s.unsentAnswer = s.unsentAnswer[len(piece):]
		if !s.write(c, piece) {
			return
		}
	}
	s.closeAfterFlush(c, s.wordCloseReason())
}

// wordCloseReason returns the reason to log when the connection closes after a four-letter word.
func (s *Session) wordCloseReason() error {
	switch is, allowed := s.o.FourLetterWords.Lookup(s.word.FourLetterWord); {
	case !is:
		return disconnects.NewError(unknownWord, "word", s.word.FourLetterWord)
	case !allowed:
		return disconnects.NewError(forbiddenWord, "word", s.word.FourLetterWord)
	}
	return errClosed
}
