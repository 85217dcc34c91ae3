package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"net/http"
	"os"
	"slices"
	"strings"
	"time"

	"troupe/bench/servers"
	"troupe/wire"
	"troupe/wire/client"
	"troupe/wire/recipe"
)

// These variables give a call's process the URL of the admin server, and a user for it.
const adminVariable, userVariable = "TIMING_ADMIN_URL", "TIMING_ADMIN_USER"

// caller has what a call needs. Connecting and closing take three of each call's round trips.
type caller struct {
	ctx    context.Context
	recipe *recipe.Client
	conn   *client.Conn
}

const parent, znode = "/t/0", "/t/0/0"

// calls leave the tree in its shape. What they print is their row's note.
var calls = map[string]func(caller) error{
	"client.Get, Set": func(c caller) error {
		data, stat, err := c.conn.Get(c.ctx, znode, false)
		return errors.Join(err, errorOf(c.conn.Set(c.ctx, znode, data, stat.Version)))
	},
	"client.GetACL, SetACL": func(c caller) error {
		acl, stat, err := c.conn.GetACL(c.ctx, znode)
		return errors.Join(err, errorOf(c.conn.SetACL(c.ctx, znode, acl, stat.Aversion)))
	},
	"client.Create, Exists, Delete": func(c caller) error {
		made, err := c.conn.Create(c.ctx, parent+"/new-", nil, wire.OpenACL, wire.ModePersistentSequential)
		return errors.Join(err, errorOf(c.conn.Exists(c.ctx, made, false)), c.conn.Delete(c.ctx, made, 0))
	},
	"client.Multi, MultiRead": func(c caller) error {
		return errors.Join(errorOf(c.conn.Multi(c.ctx, &wire.Check{Path: znode, Version: client.AnyVersion})),
			errorOf(c.conn.MultiRead(c.ctx, &wire.GetData{Path: znode}, &wire.GetChildren{Path: parent})))
	},
	"client.Children": func(c caller) error {
		_, _, err := c.conn.Children(c.ctx, parent, false)
		return err
	},
	"client.AllChildrenNumber": func(c caller) error { return errorOf(c.conn.AllChildrenNumber(c.ctx, "/t")) },
	"client.Ephemerals":        func(c caller) error { return errorOf(c.conn.Ephemerals(c.ctx, "/t")) },
	"client.AddWatch, RemoveWatches": func(c caller) error {
		return errors.Join(c.conn.AddWatch(c.ctx, "/t", wire.WatchPersistentRecursive), c.conn.RemoveWatches(c.ctx, "/t", wire.WatcherAny))
	},
	"client.ListRecursive": func(c caller) error {
		return errors.Join(errorOf(c.conn.Features(c.ctx)), errorOf(c.conn.ListRecursive(c.ctx, "/t", 1<<21)))
	},

	"recipe.Get": func(c caller) error { return errorOf(c.recipe.Get(c.ctx, znode)) },
	"recipe.Update": func(c caller) error {
		return errorOf(c.recipe.Update(c.ctx, znode, func(v recipe.Value) ([]byte, error) { return append(v.Data, 0), nil }))
	},
	"recipe.Create, Delete": func(c caller) error {
		return errors.Join(c.recipe.Create(c.ctx, parent+"/new", nil), c.recipe.Delete(c.ctx, parent+"/new"))
	},
	"recipe.Lock": func(c caller) error { return errorOf(c.recipe.Lock(c.ctx, parent)) },
	"recipe.Lead": func(c caller) error {
		return c.recipe.Lead(c.ctx, parent, "", func(context.Context, int64) error { return nil })
	},
	"recipe.Register":        func(c caller) error { return errorOf(c.recipe.Register(c.ctx, parent, nil)) },
	"recipe.Contenders":      func(c caller) error { return errorOf(c.recipe.Contenders(c.ctx, "/queue")) },
	"recipe.Lock, 1 idle":    func(c caller) error { return c.holdLocks(1) },
	"recipe.Lock, 1000 idle": func(c caller) error { return c.holdLocks(1000) },
	"recipe.WatchLeader": func(c caller) error {
		return follow(c.recipe.WatchLeader(c.ctx, "/queue"), 0, nil)
	},
	"recipe.WatchValue": func(c caller) error {
		data, _, err := c.conn.Get(c.ctx, znode, false)
		set := func() error { return errorOf(c.conn.Set(c.ctx, znode, data, client.AnyVersion)) }
		return errors.Join(err, follow(c.recipe.WatchValue(c.ctx, znode), 20, set))
	},
	"recipe.WatchChanges":   func(c caller) error { return follow(c.recipe.WatchChanges(c.ctx, "/t"), 20, c.addChild) },
	"recipe.WatchChildren":  func(c caller) error { return follow(c.recipe.WatchChildren(c.ctx, parent), 3, c.addChild) },
	"recipe.WatchInstances": func(c caller) error { return follow(c.recipe.WatchInstances(c.ctx, parent), 3, c.addChild) },
	"recipe.WatchTree":      func(c caller) error { return follow(c.recipe.WatchTree(c.ctx, "/t"), 3, c.addChild) },

	"console search by name": func(c caller) error { return c.post("/console/search", `{"path":"/t","text":"missing","by":"name"}`) },
	"console search by content": func(c caller) error {
		return c.post("/console/search", `{"path":"/t","text":"missing","by":"content"}`)
	},
	"console children": func(c caller) error { return c.post("/console/children", `{"parents":[{"path":"/t/0"}]}`) },
}

func errorOf[T any](_ T, err error) error { return err }

func runCall(ctx context.Context) error {
	run, known := calls[*call]
	if !known {
		return fmt.Errorf("there is no call %q", *call)
	}
	c, err := recipe.Connect(ctx, os.Getenv("TROUPE_SERVER"))
	if err != nil {
		return err
	}
	conn, err := c.Conn(ctx)
	if err == nil {
		err = run(caller{ctx: ctx, recipe: c, conn: conn})
	}
	return errors.Join(err, c.Close(ctx))
}

func (c caller) addChild() error {
	return errorOf(c.conn.Create(c.ctx, parent+"/new-", nil, wire.OpenACL, wire.ModeEphemeralSequential))
}

// follow waits for a watch's first value, and then prints the median time from a change to the value that has it.
func follow[T any](values iter.Seq2[T, error], changes int, change func() error) error {
	var delays []time.Duration
	var changedAt time.Time
	for _, err := range values {
		if err != nil || changes == 0 {
			return err
		}
		if !changedAt.IsZero() {
			delays = append(delays, time.Since(changedAt))
		}
		if len(delays) == changes {
			break
		}
		changedAt = time.Now()
		if err := change(); err != nil {
			return err
		}
	}
	slices.Sort(delays)
	fmt.Println("one change:", delays[changes/2].Round(10*time.Microsecond))
	return nil
}

// holdLocks prints how much a client writes while it holds locks.
func (c caller) holdLocks(count int) error {
	const idle = 4 * time.Second
	acquired := make(chan error)
	for i := range count {
		go func() { acquired <- errorOf(c.recipe.Lock(c.ctx, fmt.Sprint("/idle/", i))) }()
	}
	var err error
	for range count {
		err = errors.Join(err, <-acquired)
	}
	before := c.conn.LastZxid()
	err = errors.Join(err, servers.Sleep(c.ctx, idle), errorOf(c.conn.Exists(c.ctx, "/", false)))
	fmt.Printf("%d transactions in %v\n", c.conn.LastZxid()-before, idle)
	return err
}

// post calls the console's backend, whose work shows in the server's CPU time.
func (c caller) post(route, body string) error {
	request, err := http.NewRequestWithContext(c.ctx, http.MethodPost, os.Getenv(adminVariable)+route, strings.NewReader(body))
	if err != nil {
		return err
	}
	request.Header.Set("Content-Type", "application/json")
	request.Header.Set("Authorization", "digest "+os.Getenv(userVariable))
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err == nil && (response.StatusCode != http.StatusOK || strings.Contains(string(text), `"error"`)) {
		err = fmt.Errorf("%s: %s", response.Status, text[max(0, len(text)-200):])
	}
	return err
}
