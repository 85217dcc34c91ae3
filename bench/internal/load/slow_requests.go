package load

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
)

// SlowRequestStats is what servers have logged about slow requests in a run.
type SlowRequestStats struct {
	Requests int `json:"requests"`
	// StageMillis is the total time that these requests spent in each stage of a write.
	StageMillis map[string]float64 `json:"millis"`
}

// slowStages are the stages of a write in their order, as the log names them.
var slowStages = [...]string{"until ordered", "until logged", "until applied", "until answered"}

func (s *SlowRequestStats) add(other *SlowRequestStats) {
	if other == nil {
		return
	}
	s.Requests += other.Requests
	for stage, millis := range other.StageMillis {
		s.addStageTime(stage, millis)
	}
}

func (s *SlowRequestStats) addStageTime(stage string, millis float64) {
	if s.StageMillis == nil {
		s.StageMillis = make(map[string]float64)
	}
	s.StageMillis[stage] += millis
}

// share returns the fraction of these requests' time that was spent in a stage.
func (s *SlowRequestStats) share(stage string) float64 {
	all := 0.0
	for _, millis := range s.StageMillis {
		all += millis
	}
	return s.StageMillis[stage] / max(all, 1e-9)
}

func (s *SlowRequestStats) String() string {
	var text strings.Builder
	fmt.Fprintf(&text, "slow requests: %d", s.Requests)
	for _, stage := range slowStages {
		fmt.Fprintf(&text, ", %s %.0f %%", stage, 100*s.share(stage))
	}
	return text.String()
}

// slowRequests returns the statistics of the slow requests that the servers have logged since the last call; nil if there are
// none.
func (t *target) slowRequests() (*SlowRequestStats, error) {
	if len(t.logOffsets) == 0 {
		t.logOffsets = make([]int64, len(t.servers))
	}
	found := &SlowRequestStats{}
	for i, s := range t.servers {
		n, err := found.read(s.LogPath, t.logOffsets[i])
		t.logOffsets[i] += n
		if err != nil {
			return nil, err
		}
	}
	if found.Requests == 0 {
		return nil, nil
	}
	return found, nil
}

// read adds the slow requests in a server's log file, starting at a byte offset. It returns the number of bytes
// consumed, which excludes an incomplete last line.
func (s *SlowRequestStats) read(path string, from int64) (n int64, err error) {
	file, err := os.Open(path)
	if err != nil {
		return 0, err
	}
	defer file.Close()
	if _, err := file.Seek(from, io.SeekStart); err != nil {
		return 0, err
	}
	in := bufio.NewReader(file)
	for {
		line, err := in.ReadBytes('\n')
		if errors.Is(err, io.EOF) {
			return n, nil
		}
		if err != nil {
			return n, err
		}
		n += int64(len(line))
		var fields map[string]any
		if json.Unmarshal(line, &fields) != nil || fields["message"] != "slow request" {
			continue // skip lines that are not JSON, such as Apache ZooKeeper's
		}
		s.Requests++
		for _, stage := range slowStages {
			if millis, ok := fields[strings.ReplaceAll(stage, " ", "_")+"_ms"].(float64); ok {
				s.addStageTime(stage, millis)
			}
		}
	}
}
