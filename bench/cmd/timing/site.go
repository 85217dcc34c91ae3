package main

import (
	"context"
	"crypto/sha1"
	"encoding/base64"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"troupe/bench/loadgen"
	"troupe/bench/servers"
	"troupe/wire"
	"troupe/wire/client"
)

// tree is the shape of /t, in which the children of each znode are named 0, 1, 2 and so on.
type tree struct {
	name       string
	fanOut     []int // of each level
	valueBytes int   // of each leaf
	roundTrip  time.Duration
}

var trees = []tree{
	{name: "smoke", fanOut: []int{2, 2}, valueBytes: 100},
	{name: "10,000 znodes", fanOut: []int{100, 100}, valueBytes: 100},
	{name: "20 ms, flat", fanOut: []int{10, 1000}, valueBytes: 100, roundTrip: 20 * time.Millisecond},
	{name: "20 ms, deep", fanOut: []int{10, 10, 10, 10}, valueBytes: 100, roundTrip: 20 * time.Millisecond},
	{name: "900 KB values", fanOut: []int{1, 200}, valueBytes: 900_000},
	{name: "200,000 children", fanOut: []int{1, 200_000}, valueBytes: 100},
	{name: "million znodes", fanOut: []int{1000, 1000}, valueBytes: 100},
}

// site is a server with a tree. It also has 205 znodes of held locks in /locks, 102 of Curator's semaphores in /semaphores,
// and a lock with 1,000 contenders in /queue.
type site struct {
	binary    string
	dir       string
	adminURL  string
	superUser string // with the password, for the console
	server    *servers.Server
	holder    *client.Conn // owns the contenders
	proxy     *proxy
}

func startSite(ctx context.Context, t tree) (_ *site, err error) {
	s := &site{superUser: fmt.Sprint("super:", rand.Uint64())}
	defer func() {
		if err != nil {
			err = errors.Join(err, s.close())
		}
	}()
	if s.binary, err = exec.LookPath(*binary); err != nil {
		return nil, err
	}
	if s.binary, err = filepath.Abs(s.binary); err != nil {
		return nil, err
	}
	if s.dir, err = os.MkdirTemp("", "troupe-timing-"); err != nil {
		return nil, err
	}
	ports, err := servers.ReserveFreePorts(1)
	if err != nil {
		return nil, err
	}
	s.adminURL = fmt.Sprint("http://127.0.0.1:", ports[0])
	hash := sha1.Sum([]byte(s.superUser))
	s.server, err = servers.Start(ctx, servers.ServerSpec{Kind: servers.Troupe, Binary: s.binary, Dir: s.dir,
		Config: []string{fmt.Sprint("admin.serverPort=", ports[0]), "admin.serverAddress=127.0.0.1",
			"DigestAuthenticationProvider.superDigest=super:" + base64.StdEncoding.EncodeToString(hash[:])}})
	if err != nil {
		return nil, err
	}
	if s.holder, err = client.Dial(ctx, client.Options{Servers: []string{s.server.Addr}, SessionTimeout: loadgen.SessionTimeout}); err != nil {
		return nil, err
	}
	if s.proxy, err = startProxy(s.server.Addr, t.roundTrip); err != nil {
		return nil, err
	}
	return s, errors.Join(s.createLocks(ctx), s.createTree(ctx, t))
}

func (s *site) createLocks(ctx context.Context) error {
	contender := func(prefix string) wire.Request {
		return &wire.Create{Path: prefix, ACL: wire.OpenACL, Mode: wire.ModeEphemeralSequential}
	}
	ops := []wire.Request{loadgen.CreateRequest("/locks", nil), loadgen.CreateRequest("/semaphores", nil), loadgen.CreateRequest("/queue", nil)}
	for i := range 102 {
		lock, semaphore := fmt.Sprint("/locks/", i), fmt.Sprint("/semaphores/", i)
		ops = append(ops, loadgen.CreateRequest(lock, nil), contender(lock+"/lock-"))
		ops = append(ops, loadgen.CreateRequest(semaphore, nil), loadgen.CreateRequest(semaphore+"/leases", nil), contender(semaphore+"/leases/_c_0-lease-"))
	}
	for range 1000 {
		ops = append(ops, contender("/queue/lock-"))
	}
	_, err := s.holder.Multi(ctx, ops...)
	return err
}

func (s *site) createTree(ctx context.Context, t tree) error {
	const multiBytes = 64 << 10
	values, rng := loadgen.NewValueGenerator(t.valueBytes), rand.New(rand.NewPCG(1, 1))
	var ops []wire.Request
	var size int
	flush := func() error {
		_, err := s.holder.Multi(ctx, ops...)
		ops, size = nil, 0
		return err
	}
	var create func(path string, fanOut []int) error
	create = func(path string, fanOut []int) (err error) {
		if size > multiBytes {
			err = flush()
		}
		if len(fanOut) == 0 {
			ops, size = append(ops, loadgen.CreateRequest(path, values.Next(rng))), size+t.valueBytes
			return err
		}
		ops = append(ops, loadgen.CreateRequest(path, nil))
		for i := 0; i < fanOut[0] && err == nil; i++ {
			err = create(fmt.Sprint(path, "/", i), fanOut[1:])
		}
		return err
	}
	if err := create("/t", t.fanOut); err != nil {
		return err
	}
	return flush()
}

func (s *site) close() (err error) {
	if s.proxy != nil {
		err = s.proxy.Close()
	}
	if s.holder != nil {
		s.holder.Abandon()
	}
	if s.server != nil {
		err = errors.Join(err, s.server.Kill())
	}
	return errors.Join(err, os.RemoveAll(s.dir))
}
