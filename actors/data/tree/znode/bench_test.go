package znode

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"runtime"
	"runtime/metrics"
	"syscall"
	"testing"
	"time"

	"troupe/wire"
	"troupe/wire/schema"
)

var benchSize = flag.Int("znodes", 200_000, "number of other znodes in the tree of BenchmarkApply")

// BenchmarkApply measures Evaluate and ApplyTxn together, in an empty tree and in one with many znodes of 100 bytes.
// gc-% is the garbage collector's share of CPU time, and B/znode the heap memory per preloaded znode.
func BenchmarkApply(b *testing.B) {
	for _, size := range []int{1, *benchSize} {
		t, zxid := New(), wire.Zxid(0)
		apply := func(q wire.Request) {
			zxid++
			r := &schema.Record{Zxid: zxid, Op: q.Op(), Request: q}
			txn, out := Evaluate(t, r)
			if out.Err != wire.OK {
				b.Fatal(out.Err)
			}
			t.ApplyTxn(r, &txn, nil)
			if t.changed() > 25_000 {
				t.BeginSnapshot()
				t.ContinueSnapshot(1 << 30)
			}
		}
		before := heap()
		data, path := make([]byte, 100), func(i int) string { return fmt.Sprintf("/bench/n%09d", i) }
		apply(&wire.Create{Kind: wire.OpCreate, Path: "/bench", ACL: wire.OpenACL})
		for i := range size {
			apply(&wire.Create{Kind: wire.OpCreate, Path: path(i), Data: data, ACL: wire.OpenACL})
		}
		each := float64(heap()-before) / float64(size)
		ops := map[string]func(i int){
			"set": func(i int) { apply(&wire.SetData{Path: path(rand.IntN(size)), Data: data, Version: -1}) },
			"create": func(i int) {
				apply(&wire.Create{Kind: wire.OpCreate, Path: path(size), Data: data, ACL: wire.OpenACL})
				apply(&wire.Delete{Path: path(size), Version: -1})
			},
			"get": func(i int) { t.Lookup(path(rand.IntN(size))) },
		}
		for _, name := range []string{"set", "create", "get"} {
			b.Run(fmt.Sprintf("%s/beside=%d", name, size), func(b *testing.B) {
				b.ReportAllocs()
				spent, collected, all := cpuTime(b), 0.0, 0.0
				collected, all = gcCPUTime()
				for i := range b.N {
					ops[name](i)
				}
				runtime.GC() // brings the collector's time in package metrics up to date
				b.ReportMetric(float64((cpuTime(b)-spent).Nanoseconds())/float64(b.N), "cpu-ns/op")
				c, a := gcCPUTime()
				b.ReportMetric(100*(c-collected)/(a-all), "gc-%")
				if size > 1 {
					b.ReportMetric(each, "B/znode")
				}
			})
		}
	}
}

func heap() uint64 {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return m.HeapInuse
}

// cpuTime returns this process's CPU time.
func cpuTime(b *testing.B) time.Duration {
	b.Helper()
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		b.Fatal(err)
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

// gcCPUTime returns the CPU time of the garbage collector, and that of the whole process.
func gcCPUTime() (collector, all float64) {
	names := []string{"gc/total", "user", "scavenge/total", "gc/mark/idle"}
	s := make([]metrics.Sample, len(names))
	for i, name := range names {
		s[i].Name = "/cpu/classes/" + name + ":cpu-seconds"
	}
	metrics.Read(s)
	collector = s[0].Value.Float64() - s[3].Value.Float64()
	return collector, collector + s[1].Value.Float64() + s[2].Value.Float64()
}
