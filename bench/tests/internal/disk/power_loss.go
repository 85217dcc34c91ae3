package disk

import (
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
)

const sectorSize = 512

// LossMode says which unsynced changes a power loss destroys. Every value of at least TornWrites means torn writes, and
// also serves as the random seed.
type LossMode int

const (
	// LoseNothing keeps everything, as after kill -9.
	LoseNothing LossMode = iota
	// LoseAll loses every unsynced change.
	LoseAll
	// LoseData loses unsynced data and sizes, and keeps the directory entries.
	LoseData
	// LoseDirEntries loses unsynced directory entries, and keeps the data and sizes.
	LoseDirEntries
	// TornWrites keeps a random subset of the unsynced directory entries. Of each file's unsynced writes it keeps a
	// prefix, or random sectors.
	TornWrites
)

func (l LossMode) String() string {
	return [...]string{"nothing lost", "all lost that was not synced", "unsynced data lost", "unsynced names lost", "unsynced writes torn"}[min(l, TornWrites)]
}

// Recording is the sequence of all operations on a disk.
type Recording struct {
	// Steps are the operations since the disk was mounted.
	Steps        []*Step
	initialSteps []*Step // synthetic steps that create the files which existed before the mount
}

// ImageAfterPowerLoss returns the files on the disk if the power fails after the first n steps. The optional names are
// top-level directories that lose nothing, as if they were on another machine.
func (r *Recording) ImageAfterPowerLoss(n int, loss LossMode, unaffectedDirs ...string) Image {
	p := &durableState{durable: newFiles(), unsyncedWrites: map[inode][]*Step{}}
	for _, s := range r.initialSteps {
		p.durable.apply(s)
	}
	for _, s := range r.Steps[:n] {
		p.step(s)
	}
	lossOf := func(s *Step) LossMode {
		if folder, _, _ := strings.Cut(s.Path, "/"); slices.Contains(unaffectedDirs, folder) {
			return LoseNothing
		}
		return loss
	}
	random := rand.New(rand.NewPCG(uint64(loss), uint64(n)))
	p.persistDirChanges(func(s *Step) bool {
		l := lossOf(s)
		return l == LoseNothing || l == LoseData || l >= TornWrites && random.IntN(2) == 0
	})
	for _, file := range slices.Sorted(maps.Keys(p.unsyncedWrites)) {
		switch l := lossOf(p.unsyncedWrites[file][0]); {
		case l == LoseNothing || l == LoseDirEntries:
			p.keepWrites(file)
		case l >= TornWrites:
			applyTornWrites(p.durable[file], p.unsyncedWrites[file], random)
		}
	}
	return p.durable.reachableFiles()
}

// durableState models a disk: its durable content, and the file system operations that have not been synced yet.
type durableState struct {
	durable            inodeTable
	unsyncedDirChanges []*Step
	unsyncedWrites     map[inode][]*Step
}

func (p *durableState) step(s *Step) {
	switch s.op {
	case opWrite, opTruncate:
		p.unsyncedWrites[s.file] = append(p.unsyncedWrites[s.file], s)
	case opSync:
		p.keepWrites(s.file)
		p.persistDirChanges(func(change *Step) bool {
			return slices.ContainsFunc(change.links, func(l link) bool { return l.dir == s.file })
		})
	case opCreate:
		p.durable[s.file] = newFile(s.mode) // a new file is durable as an empty, unlinked inode
		fallthrough
	default:
		p.unsyncedDirChanges = append(p.unsyncedDirChanges, s)
	}
}

func (p *durableState) keepWrites(file inode) {
	for _, s := range p.unsyncedWrites[file] {
		p.durable.apply(s)
	}
	delete(p.unsyncedWrites, file)
}

// persistDirChanges makes the chosen directory changes durable, together with the earlier changes to the same names.
func (p *durableState) persistDirChanges(chosen func(*Step) bool) {
	kept, touched := map[*Step]bool{}, map[dirEntry]bool{}
	for _, s := range slices.Backward(p.unsyncedDirChanges) {
		if chosen(s) || slices.ContainsFunc(s.links, func(l link) bool { return touched[l.dirEntry] }) {
			kept[s] = true
			for _, l := range s.links {
				touched[l.dirEntry] = true
			}
		}
	}
	for _, s := range p.unsyncedDirChanges {
		if kept[s] {
			p.durable.apply(s)
		}
	}
	p.unsyncedDirChanges = slices.DeleteFunc(p.unsyncedDirChanges, func(s *Step) bool { return kept[s] })
}

// applyTornWrites simulates torn writes: it applies a random prefix of a file's unsynced writes. Either the last write is cut
// short, or random sectors miss one write and all later ones.
func applyTornWrites(f *file, writes []*Step, random *rand.Rand) {
	holes, stuck := random.IntN(2) == 0, map[int]bool{}
	writes = writes[:1+random.IntN(len(writes))]
	for i, s := range writes {
		if s.op == opTruncate {
			f.resize(s.offset)
			continue
		}
		end := s.offset + len(s.data)
		if holes {
			f.resize(max(len(f.data), end))
		} else if i == len(writes)-1 {
			end = min(end, (s.offset+random.IntN(len(s.data)+sectorSize))/sectorSize*sectorSize)
		}
		for at := s.offset; at < end; {
			n := at / sectorSize
			next := min(end, (n+1)*sectorSize)
			stuck[n] = stuck[n] || holes && random.IntN(3) == 0
			if !stuck[n] {
				f.write(at, s.data[at-s.offset:next-s.offset])
			}
			at = next
		}
	}
}
