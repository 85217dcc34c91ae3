package recipe

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
)

// The oracle is countHolders on the real queue. Contenders leave in any order, and the waiter reads its blockers after each step.
func TestQueueView_AdmitsAWaiterExactlyWhenTheQueueDoes(t *testing.T) {
	for seed := range uint64(300) {
		random := rand.New(rand.NewPCG(seed, 0))
		var queue []queueEntry
		usualLimit := 1 + random.IntN(4)
		for i := range int64(2 + random.IntN(60)) {
			entry := queueEntry{name: strconv.FormatInt(i, 10), sequence: 2*i + random.Int64N(2), limit: usualLimit}
			if random.IntN(10) == 0 {
				entry.limit = 1 + random.IntN(4)
			}
			queue = append(queue, entry)
		}
		view := newQueueView(queue, len(queue)-1)
		if len(view.ahead) > 30 {
			t.Fatalf("seed %d: the view keeps %d contenders", seed, len(view.ahead))
		}
		data := map[queueEntry]contenderData{}
		for {
			for position, holder := range queue[:countHolders(queue)] {
				if _, granted := data[holder]; !granted && random.IntN(3) > 0 {
					own := queueView{ahead: queue[:position], self: holder}
					waiting := contenderData{PID: 1}
					held := waiting.encodeHeld(holder.limit, own.distances())
					if len(held) >= len(waiting.encodeWaiting(holder.limit)) {
						t.Fatalf("seed %d: the grant %s is not shorter", seed, held)
					}
					data[holder], _ = decodeContender(held)
				}
			}
			for before := -1; before != len(view.ahead); {
				before = len(view.ahead)
				for _, blocker := range view.blockers() {
					switch {
					case blocker.isGap():
						view = newQueueView(queue, len(queue)-1)
						before = -1
					case slices.Contains(queue, blocker):
						view.learn(blocker, data[blocker])
					default:
						view.remove(blocker)
					}
				}
			}
			admitted := len(view.blockers()) == 0
			if want := countHolders(queue) == len(queue); admitted != want {
				t.Fatalf("seed %d: the view %v admits the last of %v: %v", seed, view.ahead, queue, admitted)
			}
			if admitted {
				break
			}
			leaving := random.IntN(min(len(queue)-1, []int{2, 4, 100}[seed%3]))
			queue = slices.Delete(queue, leaving, leaving+1)
		}
		for _, entry := range queue[:len(queue)-1] {
			if !slices.Contains(view.distances(), view.self.sequence-entry.sequence) {
				t.Fatalf("seed %d: the grant records %v, without %v", seed, view.distances(), entry)
			}
		}
	}
}
