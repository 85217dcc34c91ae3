package recipe

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"iter"
	"os"
	"path"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"troupe/wire"
	"troupe/wire/client"
	"troupe/wire/ctxtime"
)

// InstancePrefix begins the name of every znode that Register creates.
const InstancePrefix = "instance-"

// Registration is an instance's entry in a service's registry.
type Registration struct {
	client *Client
	znode  string
	data   atomic.Pointer[[]byte]
	ctx    context.Context // ends with the registration
	cancel context.CancelFunc
	remove func() *cleanup // deletes the znode, once
}

// Register adds an entry with the given data, such as an address, below a service's path. It keeps the entry until
// Deregister or Close, and creates it again after a session expiry or a deletion. The context limits only the wait for
// the first creation.
func (c *Client) Register(ctx context.Context, servicePath string, data []byte) (*Registration, error) {
	if err := checkPath(servicePath); err != nil {
		return nil, err
	}
	if err := checkInstanceData(data); err != nil {
		return nil, err
	}
	name := fmt.Sprintf("%s%s-%d-%x", InstancePrefix, strings.Map(keepHostnameRune, hostname()), os.Getpid(), randomBytes(4))
	r := &Registration{client: c, znode: path.Join(servicePath, name)}
	r.data.Store(new(bytes.Clone(data)))
	r.ctx, r.cancel = context.WithCancel(c.lifetime)
	var maintaining sync.WaitGroup
	r.remove = sync.OnceValue(func() *cleanup {
		return c.startCleanup(func(ctx context.Context, conn *connection) error {
			maintaining.Wait() // so that no create follows the delete
			return deleteIfExists(ctx, conn, r.znode)
		})
	})
	var losses lossCounter
	if err := c.retry(ctx, func(conn *connection) error { return r.create(ctx, conn, &losses) }); err != nil {
		r.cancel()
		r.remove().waitBriefly()
		return nil, err
	}
	maintaining.Go(r.maintain)
	return r, nil
}

func checkInstanceData(data []byte) error {
	if len(data) > maxDataBytes {
		return fmt.Errorf("the instance's data have %d bytes; want at most %d", len(data), maxDataBytes)
	}
	return nil
}

func keepHostnameRune(r rune) rune {
	if r <= ' ' || r > '~' || r == '/' {
		return '_'
	}
	return r
}

// Path returns the path of the instance's znode, which stays the same in every session.
func (r *Registration) Path() string { return r.znode }

// Update replaces the entry's data, without removing the entry. An entry that is created again gets these data too. After an
// error, the entry may have the old data or the new ones. Do not call Update from several goroutines at once.
func (r *Registration) Update(ctx context.Context, data []byte) error {
	if err := checkInstanceData(data); err != nil {
		return err
	}
	previous := r.data.Swap(new(bytes.Clone(data)))
	var losses lossCounter
	err := r.client.retry(ctx, func(conn *connection) error {
		for r.ctx.Err() == nil {
			// Only this client writes the entry, so it may repeat the write.
			err := losses.send(r.znode, data, func() error {
				_, err := conn.Set(ctx, r.znode, data, client.AnyVersion)
				return err
			})
			if !errors.Is(err, wire.NoNode) {
				return err
			}
			if err := ctxtime.Sleep(ctx, 5*retryPause); err != nil { // while maintain creates the entry
				return err
			}
		}
		return errors.New("the instance is deregistered")
	})
	if errors.Is(err, ErrTooLarge) { // the entry could not be created again with these data
		r.data.Store(previous)
	}
	return err
}

// Deregister removes the entry. If ctx ends before the servers confirm that, the client keeps trying in the background.
func (r *Registration) Deregister(ctx context.Context) error {
	r.cancel()
	return r.remove().wait(ctx)
}

// create creates the entry. Its name is unique, so an existing znode is the result of an earlier attempt.
func (r *Registration) create(ctx context.Context, conn *connection, losses *lossCounter) error {
	err := losses.send(r.znode, *r.data.Load(), func() error {
		_, err := r.client.createEphemeral(ctx, conn, r.znode, func([]wire.ACL) []byte { return *r.data.Load() }, wire.ModeEphemeral)
		return err
	})
	if errors.Is(err, wire.NodeExists) {
		return nil
	}
	return err
}

// maintain creates the entry whenever it is missing. It also retries after a refusal, since a full quota or a wrong ACL
// can be corrected while the instance keeps running.
func (r *Registration) maintain() {
	changes := r.client.events.subscribe(r.znode, 0)
	defer changes.cancel()
	refused := false
	for {
		var losses lossCounter
		err := r.client.retry(r.ctx, func(conn *connection) error {
			_, _, err := conn.Get(r.ctx, r.znode, true)
			if errors.Is(err, wire.NoNode) {
				return r.create(r.ctx, conn, &losses)
			}
			if err != nil {
				return err
			}
			if refused {
				refused = false
				r.client.onRetry(nil)
			}
			_, err = changes.next(r.ctx, conn)
			return err
		})
		if r.ctx.Err() != nil {
			return
		}
		if err != nil {
			if !refused {
				r.client.onRetry(fmt.Errorf("the instance is not registered: %w", err))
			}
			refused = true
			_ = ctxtime.Sleep(r.ctx, time.Second)
		}
	}
}

// Instance is a registered instance of a service.
type Instance struct {
	Name string // of its znode
	Data []byte
}

// Service is the state of a service's registry.
type Service struct {
	// Exists reports whether the service's path exists. A path that Register has created is deleted when it is empty.
	Exists bool
	// Instances are sorted by name. Every child of the path counts, so other libraries can register instances too.
	Instances []Instance
	// Unreadable has the names of the children that are left out of Instances, because their ACL forbids reading them.
	Unreadable []string
}

// WatchService yields the state of a service's registry, at once and after each change. See WatchValue for how the
// sequence ends.
func (c *Client) WatchService(ctx context.Context, servicePath string) iter.Seq2[Service, error] {
	return c.watchService(ctx, servicePath, func(a, b Service) bool {
		return a.Exists == b.Exists && sameInstances(a, b) && slices.Equal(a.Unreadable, b.Unreadable)
	})
}

// WatchInstances is like WatchService, but yields only the instances. A missing path has none.
func (c *Client) WatchInstances(ctx context.Context, servicePath string) iter.Seq2[[]Instance, error] {
	return func(yield func([]Instance, error) bool) {
		for service, err := range c.watchService(ctx, servicePath, sameInstances) {
			if !yield(service.Instances, err) {
				return
			}
		}
	}
}

func sameInstances(a, b Service) bool {
	return slices.EqualFunc(a.Instances, b.Instances, func(x, y Instance) bool { return x.Name == y.Name && bytes.Equal(x.Data, y.Data) })
}

func (c *Client) watchService(ctx context.Context, servicePath string, same func(a, b Service) bool) iter.Seq2[Service, error] {
	return func(yield func(Service, error) bool) {
		cache := &treeCache{root: servicePath, depth: 1, skipUnreadable: true}
		watch(ctx, c, servicePath, cache.depth, same, func(conn *connection, changed []string) (Service, error) {
			if err := cache.refresh(ctx, conn, changed); err != nil {
				return Service{}, err
			}
			root, exists := cache.znodes[servicePath]
			service := Service{Exists: exists}
			for _, name := range root.children {
				if child, readable := cache.znodes[path.Join(servicePath, name)]; readable {
					service.Instances = append(service.Instances, Instance{Name: name, Data: child.data})
				} else {
					service.Unreadable = append(service.Unreadable, name)
				}
			}
			return service, nil
		})(yield)
	}
}
