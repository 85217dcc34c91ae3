package wal

import (
	"fmt"
	"math/rand"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"troupe/persistence/internal/disktest"
	"troupe/persistence/internal/ldb"
	"troupe/persistence/snapshot"
	"troupe/wire"
	"troupe/wire/schema"
)

const benchRecord = 1 << 10

var benchBatches = []int{1, 10, 100}

// BenchmarkAppend appends one synced batch of 1 KiB records per operation. BenchmarkRaw is its baseline.
func BenchmarkAppend(b *testing.B) {
	for _, n := range benchBatches {
		b.Run(fmt.Sprint("batch=", n), func(b *testing.B) {
			l, _, err := Open(b.TempDir(), ldb.Options{})
			if err != nil {
				b.Fatal(err)
			}
			defer l.Close()
			es := disktest.RandomEntries(rand.New(rand.NewSource(1)), 1, n, benchRecord)
			b.SetBytes(int64(n * benchRecord))
			b.ReportAllocs()
			for b.Loop() {
				if err := l.Append(es, 0); err != nil {
					b.Fatal(err)
				}
				for i := range es {
					es[i].Zxid += wire.Zxid(n)
				}
			}
		})
	}
}

// BenchmarkRaw is the baseline for BenchmarkAppend: it appends the same bytes to a plain file and calls fdatasync.
func BenchmarkRaw(b *testing.B) {
	for _, n := range benchBatches {
		b.Run(fmt.Sprint("batch=", n), func(b *testing.B) {
			f, err := os.Create(filepath.Join(b.TempDir(), "raw"))
			if err != nil {
				b.Fatal(err)
			}
			defer f.Close()
			p := make([]byte, n*benchRecord)
			rand.New(rand.NewSource(1)).Read(p)
			b.SetBytes(int64(len(p)))
			for b.Loop() {
				if _, err := f.Write(p); err != nil {
					b.Fatal(err)
				}
				if err := syscall.Fdatasync(int(f.Fd())); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

// BenchmarkScan reads a log of 1 KiB records, one per operation.
func BenchmarkScan(b *testing.B) {
	const records = 20000
	l, _, err := Open(b.TempDir(), ldb.Options{NoSync: true})
	if err != nil {
		b.Fatal(err)
	}
	defer l.Close()
	if err := l.Append(disktest.RandomEntries(rand.New(rand.NewSource(1)), 1, records, benchRecord), 0); err != nil {
		b.Fatal(err)
	}
	b.SetBytes(benchRecord)
	n := 0
	for b.Loop() {
		n--
		if n > 0 {
			continue
		}
		n = records
		if err := l.Scan(0, func(schema.Entry) error { return nil }); err != nil {
			b.Fatal(err)
		}
	}
}

// BenchmarkOpen opens a snapshot of 200,000 small znodes and loads it.
func BenchmarkOpen(b *testing.B) {
	dir := b.TempDir()
	s, err := snapshot.Open(dir, ldb.Options{})
	if err != nil {
		b.Fatal(err)
	}
	rnd := rand.New(rand.NewSource(1))
	for i := range 20 {
		var list []disktest.Node
		for j := range 10000 {
			value := make([]byte, 200)
			rnd.Read(value[:100])
			list = append(list, disktest.Node{Path: fmt.Sprintf("/node/%02d/%06d", i, j), Value: value})
		}
		if err := s.Commit(&snapshot.Checkpoint{Zxid: wire.Zxid(i + 1), Nodes: disktest.Znodes(list...)}); err != nil {
			b.Fatal(err)
		}
	}
	for b.Loop() {
		if err := s.Close(); err != nil {
			b.Fatal(err)
		}
		s, err = snapshot.Open(dir, ldb.Options{})
		if err != nil {
			b.Fatal(err)
		}
		nodes := 0
		count := func(string, []byte) error { nodes++; return nil }
		if err := s.Load(count, func(int64, []byte) error { return nil }); err != nil || nodes != 200000 {
			b.Fatalf("got %d nodes, %v; want 200000", nodes, err)
		}
	}
	s.Close()
}
