package production

import (
	"bytes"
	"errors"
	"io"
	"math"
	"os"
	"slices"
	"syscall"

	"troupe/actors/telemetry/event"
	"troupe/bench/chaos"
	"troupe/bench/cmd/chaos/internal/operator"
	"troupe/bench/servers/alarms"
)

// maxLogBytes is the size above which a log is rotated between two segments.
const maxLogBytes = 8 << 20

// CheckLogs checks what the servers have logged since the last call, and that no command has crashed: the operator would
// just run it again.
func (r *Run) CheckLogs() error {
	crashes, err := chaos.FindBugs(r.sharedFile(operator.CommandLog))
	if len(crashes) > 0 {
		err = Violated(chaos.CheckSound, "a command has crashed: %s; see %s", crashes[0], operator.CommandLog)
	}
	return errors.Join(err, r.OnAllMachines(r.checkLog))
}

func (r *Run) checkLog(machine int) error {
	text, err := r.readNewLines(machine)
	if err != nil {
		return err
	}
	if machine < r.FirstSpare() && !r.isTouched(machine) {
		r.Report.Checked[CheckNoAlarm]++
	}
	for line := range bytes.Lines(text) {
		if bug := chaos.BugPattern.Find(line); bug != nil {
			return Violated(chaos.CheckSound, "server.%d: %s", machine+1, bug)
		}
		alarm, isAlarm := alarms.Parse(line)
		switch {
		case !isAlarm:
		case !r.isTouched(machine):
			return Violated(CheckNoAlarm, "no fault has touched server.%d, but it has logged %.1000s", machine+1, alarm.Line)
		case !slices.Contains(r.explained, alarm.Code) && !slices.Contains(r.explainedEarlier, alarm.Code):
			return Violated(CheckNoAlarm, "the faults of server.%d do not explain that it has logged %.1000s", machine+1, alarm.Line)
		case alarm.Code == event.DiskRepair.Code && r.Damaged[machine]:
			r.ExpectEvent(event.DiskRepair)
		}
	}
	return nil
}

func (r *Run) isTouched(machine int) bool {
	return slices.Contains(r.Touched, machine) || slices.Contains(r.touchedEarlier, machine)
}

// readNewLines returns the complete lines that a machine's server has logged since the last call.
func (r *Run) readNewLines(machine int) ([]byte, error) {
	log, err := os.Open(r.File(machine, "server.log"))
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
func (r *Run) dumpGoroutines() (err error) {
	for _, s := range r.Servers {
		if s != nil { // a failover may have failed before the site's first start
			err = errors.Join(err, s.Signal(syscall.SIGQUIT))
		}
	}
	for _, spare := range r.Spares {
		err = errors.Join(err, spare.Signal(syscall.SIGQUIT))
	}
	return err
}

// rotateLogs rotates the logs of the servers and of the commands.
func (r *Run) rotateLogs() error {
	for _, name := range []string{operator.CommandLog, operator.BackupLog} {
		if _, err := rotateIfLarge(r.sharedFile(name)); err != nil {
			return err
		}
	}
	return r.OnAllMachines(func(machine int) error {
		if err := r.checkLog(machine); err != nil {
			return err
		}
		rotated, err := rotateIfLarge(r.File(machine, "server.log"))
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
