package recipe

import (
	"context"
	"errors"
	"fmt"

	"troupe/wire"
)

// ErrOutcomeUnknown reports that the reply to a write was lost, and that the znode does not show whether the write was
// applied. If the session has changed meanwhile, the write may even be applied later. It is not applied twice. Every other
// error of a write means that it was not applied.
var ErrOutcomeUnknown = errors.New("the write may or may not have been applied")

// Get returns a znode's value, with every write that was acknowledged before the call. The znode need not exist.
func (c *Client) Get(ctx context.Context, znode string) (value Value, err error) {
	if err := checkPath(znode); err != nil {
		return Value{}, err
	}
	err = c.retry(ctx, func(conn *connection) error {
		state, err := readLatest(ctx, conn, znode)
		value = state.Value
		return err
	})
	return value, err
}

// Create creates a persistent znode, and its missing parents. It fails with wire.NodeExists if the znode exists. To have a
// znode exist, whoever creates it, use Update.
//
// Like the other writes, it waits during an outage, and is applied only if all checks pass: see Lock.Check.
func (c *Client) Create(ctx context.Context, znode string, data []byte, checks ...*wire.Check) error {
	w := conditionalWrite{client: c, znode: znode, checks: checks, expectsMissing: true, decide: func(current Value) (Value, error) {
		if current.Exists {
			return Value{}, fmt.Errorf("create %s: %w", znode, wire.NodeExists)
		}
		return Value{Exists: true, Data: data}, nil
	}}
	_, err := w.run(ctx)
	return err
}

// Set replaces a znode's data if the znode has the given version, such as that of a watched Value. Otherwise it fails with
// wire.BadVersion or wire.NoNode. If the znode has these data already, it keeps its version.
func (c *Client) Set(ctx context.Context, znode string, data []byte, version int32, checks ...*wire.Check) (Value, error) {
	return c.write(ctx, znode, checks, func(current Value) (Value, error) {
		switch {
		case !current.Exists:
			return Value{}, fmt.Errorf("set %s: %w", znode, wire.NoNode)
		case current.Version != version:
			return Value{}, fmt.Errorf("set %s: %w", znode, wire.BadVersion)
		}
		return Value{Exists: true, Data: data}, nil
	})
}

// Update reads a znode, and writes the data that change returns, unless another client has written meanwhile. In that case
// it calls change again, after a random pause that grows with each conflict. It creates a missing znode with its parents,
// writes nothing if the data stay the same, and returns the resulting value or the error of change.
//
// ZooKeeper's protocol can make a write depend only on a znode's version, which starts at 0 again when the znode is deleted
// and created again. If that happens between the read and the write, and the new znode has the same version, Update
// overwrites it. So do Set and Delete. To rule that out, empty the znode instead of deleting it, or have its writers hold a
// lock, and pass Lock.Check.
//
// After a lost reply, Update succeeds if change would leave the current data as they are. So a change that is idempotent,
// such as one that sets a field or adds a member to a set, fails with ErrOutcomeUnknown only if others interfere just then,
// or the session ends.
func (c *Client) Update(ctx context.Context, znode string, change func(Value) ([]byte, error), checks ...*wire.Check) (Value, error) {
	return c.write(ctx, znode, checks, func(current Value) (Value, error) {
		data, err := change(current)
		return Value{Exists: true, Data: data}, err
	})
}

// Delete deletes a znode without children, and succeeds if the znode is missing.
func (c *Client) Delete(ctx context.Context, znode string, checks ...*wire.Check) error {
	_, err := c.write(ctx, znode, checks, func(Value) (Value, error) { return Value{}, nil })
	return err
}

func (c *Client) write(ctx context.Context, znode string, checks []*wire.Check, decide func(Value) (Value, error)) (Value, error) {
	w := conditionalWrite{client: c, znode: znode, checks: checks, decide: decide}
	return w.run(ctx)
}
