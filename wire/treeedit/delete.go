// Package treeedit deletes a subtree, or applies an ACL to one, with the requests of an ordinary client. The shell's deleteall
// uses DeleteAll as it is, and fails as zkCli does. The web console uses a Plan, which
// tells in advance what will change, and accounts for every znode afterwards.
package treeedit

import (
	"context"
	"slices"

	"troupe/wire"
	"troupe/wire/client"
)

func reversed[Z any](all []Z) []Z {
	all = slices.Clone(all)
	slices.Reverse(all)
	return all
}

// DefaultBatchBytes leaves room below the default jute.maxbuffer of 1 MiB. A server closes the connection of a larger request.
const DefaultBatchBytes = 900 << 10

// BatchLimits limit one multi request.
type BatchLimits struct {
	Deletes int
	Bytes   int
}

// DeleteAll deletes znodes, which are listed parents first, from the last to the first. Each batch is one multi request, so
// other clients' writes run between the batches. onBatch gets each batch with its outcome; its error ends the deletion.
func DeleteAll(ctx context.Context, api client.API, paths []string, limits BatchLimits, onBatch func(batch []string, err error) error) error {
	for _, batch := range deleteBatches(reversed(paths), limits) {
		ops := make([]wire.Request, len(batch))
		for i, path := range batch {
			ops[i] = &wire.Delete{Path: path, Version: client.AnyVersion}
		}
		_, err := api.Multi(ctx, ops...)
		if err := onBatch(batch, err); err != nil {
			return err
		}
	}
	return nil
}

// deleteBytes returns the size of a delete in a multi.
func deleteBytes(path string) int { return 17 + len(path) }

func deleteBatches(paths []string, limits BatchLimits) [][]string {
	return splitBatches(paths, limits, deleteBytes)
}

func splitBatches[Z any](znodes []Z, limits BatchLimits, size func(Z) int) (all [][]Z) {
	begin, bytes := 0, 0
	for i, z := range znodes {
		bytes += size(z)
		if i > begin && (i-begin == limits.Deletes || bytes > limits.Bytes) {
			all = append(all, znodes[begin:i])
			begin = i
			bytes = size(z)
		}
	}
	if begin < len(znodes) {
		all = append(all, znodes[begin:])
	}
	return all
}
