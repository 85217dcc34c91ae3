package leader

import (
	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/internal/ensemble/role"
	"troupe/actors/telemetry/event"
)

// watchMemory reports this server's memory pressure to package zab, and logs when the ensemble starts or stops refusing
// new data.
func (l *Leader) watchMemory(c actor.Context) {
	l.step(c, l.o.SampleMemory())
	refuses, full := l.zab.IsMemoryFull()
	if refuses == l.refusingWrites {
		return
	}
	l.refusingWrites = refuses
	if refuses {
		event.WritesRefused.Emit(l.o.Events, l.o.Logger).Ints64("full", role.ServerIDsForLog(full)).
			Msg("no quorum of servers has free memory: writes that add data are refused with SystemError; " +
				"reads, deletes and writes that shrink data still work. " +
				"Give the listed servers more memory, or delete znodes; memory.fullAt sets the threshold")
		return
	}
	event.WritesAccepted.Emit(l.o.Events, l.o.Logger).Msg("a quorum of servers has free memory again: writes that add data are accepted")
}
