package operator

import (
	"encoding/binary"
	"math/rand/v2"
)

// Each use of a seed has a random stream of its own, so that a change to one leaves the others as they are.
const (
	ProfileStream = iota + 1
	PairingStream
	ProcedureStream
	AddressStream
	ScenarioStream
	StuckStream
)

func Pick[T any](rnd *rand.Rand, from ...T) T { return from[rnd.IntN(len(from))] }

func RandomBytes(rnd *rand.Rand, size int) []byte {
	data := make([]byte, 0, size+8)
	for len(data) < size {
		data = binary.LittleEndian.AppendUint64(data, rnd.Uint64())
	}
	return data[:size]
}
