package apache

import (
	"testing"

	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

func TestLearner_DoesNotMistakeTheBodyOfAWriteForAnError(t *testing.T) {
	s := servingLearner(t, Options{Sessions: map[wire.SessionID]int32{7: 4000}})
	s.attached[7] = 1
	write := sets(z+6, 7, 5)
	write.Body = schema.FailedWrite{Codes: []wire.ErrorCode{wire.SessionMoved}}.Bytes()
	s.tell(Submit{[]schema.Record{{Op: wire.OpSetData, Session: 7, Cxid: 5, SessionGeneration: 1}}}, txn(peermsg.PacketInform, write), Logged{z + 6})
	s.want("send 1 0xffffffffffffffff", "append 0x200000006/0x200000006", "commit 0x200000006 0x7 1")
}
