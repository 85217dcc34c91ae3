package background

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestTask_HungRunDelaysOnlyTheFirstCaller(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var runs atomic.Int64
		mount := make(chan struct{})
		task := NewTask(func() { runs.Add(1); <-mount })
		begun := time.Now()
		for range 100 {
			if task.Run(time.Second) {
				t.Fatal("Run reports that a hung run has ended")
			}
			task.RunIfDue(0, time.Second)
		}
		if waited := time.Since(begun); waited != time.Second || task.RunningFor() != time.Second {
			t.Errorf("the callers have waited for %v, and the run for %v; want 1s", waited, task.RunningFor())
		}
		close(mount)
		synctest.Wait()
		if got := runs.Load(); got != 2 {
			t.Errorf("%d runs, want the hung one, and one for all who asked meanwhile", got)
		}
		task.RunIfDue(time.Minute, time.Second)
		if !task.Run(time.Second) || runs.Load() != 3 {
			t.Errorf("%d runs, want one more for Run, and none for RunIfDue", runs.Load())
		}
	})
}
