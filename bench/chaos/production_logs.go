package chaos

import (
	"bytes"
	"errors"
	"io"
	"math"
	"os"
	"slices"
	"syscall"

	"troupe/actors/telemetry/event"
	"troupe/bench/servers/alarms"
)

// maxLogBytes is the size above which a log is rotated between two segments.
const maxLogBytes = 8 << 20

// checkLogs checks what the servers have logged since the last call, and that no command has crashed: the operator would
// just run it again.
func (r *productionRun) checkLogs() error {
	crashes, err := findBugs(r.sharedFile(operatorLog))
	if len(crashes) > 0 {
		err = violated(checkSound, "a command has crashed: %s; see %s", crashes[0], operatorLog)
	}
	return errors.Join(err, r.onAllMachines(r.checkLog))
}

func (r *productionRun) checkLog(machine int) error {
	text, err := r.readNewLines(machine)
	if err != nil {
		return err
	}
	if machine < r.firstSpare() && !r.isTouched(machine) {
		r.report.Checked[checkNoAlarm]++
	}
	for line := range bytes.Lines(text) {
		if bug := bugPattern.Find(line); bug != nil {
			return violated(checkSound, "server.%d: %s", machine+1, bug)
		}
		alarm, isAlarm := alarms.Parse(line)
		switch {
		case !isAlarm:
		case !r.isTouched(machine):
			return violated(checkNoAlarm, "no fault has touched server.%d, but it has logged %.1000s", machine+1, alarm.Line)
		case !slices.Contains(r.explained, alarm.Code) && !slices.Contains(r.explainedEarlier, alarm.Code):
			return violated(checkNoAlarm, "the faults of server.%d do not explain that it has logged %.1000s", machine+1, alarm.Line)
		case alarm.Code == event.DiskRepair.Code && r.damaged[machine]:
			r.expectEvent(event.DiskRepair)
		}
	}
	return nil
}

// alarmsOf returns the alarms that a fault or procedure explains on the servers that it hits. None explains a split brain,
// lost writes or a digest mismatch, since none causes one.
func alarmsOf(f Fault) []string {
	switch f {
	case PauseLeader, PauseFollower, PauseAll:
		return alarms.OfStall
	case DiskSlow, DelayActor, HangDisk, StallActor, SlowActor:
		return alarms.OfStuck
	case DiskFull, DiskError, LoseUnsynced, TruncateFollowerWAL, CorruptFollowerWAL, Repair, RepairRunning:
		return alarms.OfDiskFault
	case PanicActor:
		return alarms.OfPanic
	}
	return nil
}

func (r *productionRun) isTouched(machine int) bool {
	return slices.Contains(r.touched, machine) || slices.Contains(r.touchedEarlier, machine)
}

// readNewLines returns the complete lines that a machine's server has logged since the last call.
func (r *productionRun) readNewLines(machine int) ([]byte, error) {
	log, err := os.Open(r.file(machine, "server.log"))
	if errors.Is(err, os.ErrNotExist) { // a spare that has not been used
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	offset := r.logOffsets[machine]
	text, err := io.ReadAll(io.NewSectionReader(log, offset, math.MaxInt64-offset))
	text = text[:bytes.LastIndexByte(text, '\n')+1]
	r.logOffsets[machine] += int64(len(text))
	return text, errors.Join(err, log.Close())
}

// dumpGoroutines makes the servers log their stacks, which tell a deadlock from a lack of CPU. The clients should still be
// running, because a server may recover as soon as they stop.
func (r *productionRun) dumpGoroutines() (err error) {
	for _, s := range r.Servers {
		if s != nil { // a failover may have failed before the site's first start
			err = errors.Join(err, s.Signal(syscall.SIGQUIT))
		}
	}
	for _, spare := range r.spares {
		err = errors.Join(err, spare.Signal(syscall.SIGQUIT))
	}
	return err
}

// rotateLogs rotates the logs of the servers and of the commands.
func (r *productionRun) rotateLogs() error {
	for _, name := range []string{operatorLog, backupLog} {
		if _, err := rotateIfLarge(r.sharedFile(name)); err != nil {
			return err
		}
	}
	return r.onAllMachines(func(machine int) error {
		if err := r.checkLog(machine); err != nil {
			return err
		}
		rotated, err := rotateIfLarge(r.file(machine, "server.log"))
		if rotated {
			r.logOffsets[machine] = 0
		}
		return err
	})
}

// rotateIfLarge copies and truncates a log, because its writer keeps it open. It keeps one older file.
func rotateIfLarge(path string) (rotated bool, err error) {
	text, err := os.ReadFile(path)
	if errors.Is(err, os.ErrNotExist) {
		return false, nil
	}
	if err != nil || len(text) <= maxLogBytes {
		return false, err
	}
	if err := os.WriteFile(path+".1", text, 0o644); err != nil {
		return false, err
	}
	return true, os.Truncate(path, 0)
}
