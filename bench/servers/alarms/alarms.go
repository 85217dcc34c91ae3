// Package alarms finds the log lines with which a server says that something is wrong: a repair, a quarantine, a fence,
// an eviction, or any line at level error. A test or a benchmark that injects no fault must see none, because a server
// that repairs itself without need passes every other check.
package alarms

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/rs/zerolog"
)

// Codes are the log codes below level error that are alarms.
var Codes = []string{
	"disk_repair", "disk_repair_waiting", "metadata_file_discarded", "replica_restarting", "log_diverged",
	"data_quarantined", "unused_data_quarantined",
	"split_brain", "duplicate_id", "cluster_id_mismatch", "restore_conflict", "recovery_conflict", "digest_mismatch",
	"client_memory_evicted", "descriptors_evicted",
}

// Alarm is one such line.
type Alarm struct {
	Code string
	Line string
}

// Parse returns the alarm in a line of a server's JSON log, and false if the line is none.
func Parse(line []byte) (Alarm, bool) {
	var fields struct {
		Level zerolog.Level `json:"level"`
		Code  string        `json:"code"`
	}
	if json.Unmarshal(line, &fields) != nil { // other output, such as a garbage collector's trace
		return Alarm{}, false
	}
	isError := fields.Level >= zerolog.ErrorLevel && fields.Level <= zerolog.PanicLevel
	if !isError && !slices.Contains(Codes, fields.Code) {
		return Alarm{}, false
	}
	return Alarm{Code: fields.Code, Line: string(bytes.TrimSpace(line))}, true
}

// Scan returns the first alarm of each code in a log.
func Scan(log io.Reader) (found []Alarm, err error) {
	lines := bufio.NewReader(log)
	for err == nil {
		var line []byte
		line, err = lines.ReadBytes('\n')
		alarm, is := Parse(line)
		if is && !slices.ContainsFunc(found, func(a Alarm) bool { return a.Code == alarm.Code }) {
			found = append(found, alarm)
		}
	}
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return found, err
}

// Error returns an error that quotes the alarms of a server, or nil if there are none.
func Error(server string, found []Alarm) error {
	if len(found) == 0 {
		return nil
	}
	const maxQuoted = 1000 // bytes; a line may have a stack trace
	var quoted strings.Builder
	for _, a := range found {
		quoted.WriteString("\n\t" + a.Line[:min(len(a.Line), maxQuoted)])
	}
	return fmt.Errorf("%s raised an alarm that no injected fault explains:%s", server, quoted.String())
}
