package servertest

import (
	"io"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"troupe/bench/servers/alarms"
)

// expected has the codes that each test has declared, by the test's name.
var expected struct {
	sync.Mutex
	codes map[string][]string
}

// ExpectAlarms declares that a test injects a fault, so that its servers may raise the alarms with these codes.
// Otherwise Run fails. Package alarms has the codes of common faults. It covers the servers of the test and of its
// subtests. A process is recognized by its temporary directory, whose name begins with the test's.
func ExpectAlarms(t testing.TB, codes ...string) {
	t.Helper()
	if len(codes) == 0 {
		t.Fatal("ExpectAlarms needs the codes that the fault explains")
	}
	const randomSuffix = "0123456789"
	alarms.Tests.Expect(strings.TrimRight(filepath.Dir(t.TempDir()), randomSuffix), codes...)
	expected.Lock()
	defer expected.Unlock()
	if expected.codes == nil {
		expected.codes = make(map[string][]string)
	}
	expected.codes[t.Name()] = append(expected.codes[t.Name()], codes...)
}

func isExpected(test, code string) bool {
	expected.Lock()
	defer expected.Unlock()
	for name, codes := range expected.codes {
		if strings.HasPrefix(test+"/", name+"/") && slices.Contains(codes, code) {
			return true
		}
	}
	return false
}

// FailOnAlarm returns a log destination for an in-process server. The test fails at its end if the server has raised an
// alarm that ExpectAlarms has not declared. A test that has failed shows the end of the log.
func FailOnAlarm(t testing.TB) io.Writer {
	w := new(alarmWriter)
	t.Cleanup(func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		found := slices.DeleteFunc(w.found, func(a alarms.Alarm) bool { return isExpected(t.Name(), a.Code) })
		if err := alarms.Error("a server", found); err != nil {
			t.Error(err)
		}
		if t.Failed() {
			t.Logf("the end of a server's log:\n%s", strings.Join(w.lastLines, ""))
		}
	})
	return w
}

// alarmWriter keeps the first alarm of each code, and the last lines.
type alarmWriter struct {
	mu        sync.Mutex
	found     []alarms.Alarm
	lastLines []string
}

const maxLastLines = 30

// Write implements io.Writer. Each call has one line.
func (w *alarmWriter) Write(line []byte) (int, error) {
	alarm, is := alarms.Parse(line)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.lastLines = append(w.lastLines[max(0, len(w.lastLines)-maxLastLines+1):], string(line))
	if is && !slices.ContainsFunc(w.found, func(a alarms.Alarm) bool { return a.Code == alarm.Code }) {
		w.found = append(w.found, alarm)
	}
	return len(line), nil
}
