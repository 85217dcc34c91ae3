package monitor

import (
	"testing"
	"testing/synctest"
)

func TestLastIfSlow_ReturnsThePreviousResultWhileOneCallHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		results := make(chan int, 2)
		read := lastIfSlow(func() int { return <-results })
		want := func(want int) {
			t.Helper()
			if got := read(); got != want {
				t.Errorf("result = %d, want %d", got, want)
			}
		}
		results <- 1
		want(1)
		want(1) // hangs
		want(1) // starts no second call, which would take the result 3
		results <- 2
		results <- 3
		synctest.Wait()
		want(3)
	})
}
