package procedure

import (
	"context"
	"fmt"
	"time"

	"troupe/bench/cmd/chaos/internal/operator"
	"troupe/bench/cmd/chaos/internal/production"
	"troupe/wire"
	"troupe/wire/client"
)

const (
	bulkPath         = "/chaos-bulk"
	bulkBytes        = 48 << 20
	bulkMultiCreates = 2000
)

// bulkLoad writes legal extremes as fast as the ensemble takes them, and deletes them.
func (p *procedure) bulkLoad() error {
	value := operator.RandomBytes(p.rnd, p.Ledger.MaxValueBytes)
	creates := []wire.Request{&wire.Create{Kind: wire.OpCreate, Path: bulkPath, ACL: production.CreatorACL}}
	for i := range bulkMultiCreates {
		creates = append(creates, &wire.Create{Kind: wire.OpCreate, Path: fmt.Sprint(bulkPath, "/", i), ACL: production.CreatorACL})
	}
	written := 0
	deadline := time.Now().Add(p.Options.RecoveryTimeout / 4) // a slow machine writes less
	load := func(ctx context.Context, conn *client.Conn) error {
		if err := operator.DeleteSubtree(ctx, conn, bulkPath); err != nil {
			return err
		}
		if _, err := conn.Multi(ctx, creates...); err != nil {
			return err
		}
		for ; written < bulkBytes && time.Now().Before(deadline); written += len(value) {
			if _, err := conn.Set(ctx, bulkPath, value, client.AnyVersion); err != nil {
				return err
			}
		}
		return listAndRemoveBulk(ctx, conn)
	}
	return p.duringFault(func() error { return p.WithSession(p.ctx, load) })
}

// listAndRemoveBulk reads and deletes the loaded znodes with the requests of ClickHouse Keeper.
func listAndRemoveBulk(ctx context.Context, conn *client.Conn) error {
	switch features, err := conn.Features(ctx); {
	case err != nil:
		return err
	case features != wire.AllFeatures:
		return operator.DeleteSubtree(ctx, conn, bulkPath)
	}
	reply, err := conn.Do(ctx, &wire.ListChildren{Path: bulkPath, More: true, Stats: true, Data: true})
	if err != nil {
		return err
	}
	list, err := reply.Body()
	if err != nil {
		return err
	}
	descendants, err := conn.ListRecursive(ctx, bulkPath, 2*bulkMultiCreates)
	if err != nil {
		return err
	}
	if children := len(list.(*wire.ChildrenReply).Names); children != bulkMultiCreates || len(descendants) != bulkMultiCreates {
		return fmt.Errorf("%s has %d children and %d descendants, want %d", bulkPath, children, len(descendants), bulkMultiCreates)
	}
	_, err = conn.Do(ctx, &wire.RemoveRecursive{Path: bulkPath, Limit: 2 * bulkMultiCreates})
	return err
}
