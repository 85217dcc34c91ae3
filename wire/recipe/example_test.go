package recipe_test

import (
	"context"
	"fmt"
	"log"
	"slices"

	"troupe/bench/zktest"
	"troupe/wire"
	"troupe/wire/recipe"
)

// exampleT stands in for a test's *testing.T.
type exampleT struct{ cleanups []func() }

func (*exampleT) Helper()                           {}
func (t *exampleT) Cleanup(f func())                { t.cleanups = append(t.cleanups, f) }
func (*exampleT) Logf(format string, args ...any)   { log.Printf(format, args...) }
func (*exampleT) Fatalf(format string, args ...any) { log.Fatalf(format, args...) }

// exampleClient returns a client of a new in-memory server, and a function that stops both.
func exampleClient() (*recipe.Client, func()) {
	t := new(exampleT)
	client, err := recipe.Connect(context.Background(), zktest.Start(t).Addr())
	check(err)
	return client, func() {
		check(client.Close(context.Background()))
		for _, cleanup := range slices.Backward(t.cleanups) {
			cleanup()
		}
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func ExampleClient_Lock() {
	client, stop := exampleClient()
	defer stop()
	ctx := context.Background()

	lock, err := client.Lock(ctx, "/locks/backup")
	check(err)
	// Do the work with lock.Context(), and send lock.Token() with each write.
	_, err = client.TryLock(ctx, "/locks/backup")
	fmt.Println(err)
	check(lock.Unlock(ctx))
	fmt.Println(context.Cause(lock.Context()))
	// Output:
	// the lock is held by somebody else
	// the lock was released
}

func ExampleClient_Lead() {
	client, stop := exampleClient()
	defer stop()

	check(client.Lead(context.Background(), "/scheduler", "10.0.0.5:8080", func(ctx context.Context, token int64) error {
		// A real leader works until ctx is done. Any client can see who leads:
		for leader, err := range client.WatchLeader(ctx, "/scheduler") {
			check(err)
			fmt.Println(leader.Label, leader.Token == token)
			break
		}
		return nil
	}))
	// Output: 10.0.0.5:8080 true
}

func ExampleClient_Register() {
	client, stop := exampleClient()
	defer stop()
	ctx := context.Background()

	registration, err := client.Register(ctx, "/services/web", []byte("10.0.0.5:8080"))
	check(err)
	for instances, err := range client.WatchInstances(ctx, "/services/web") {
		check(err)
		if len(instances) == 0 {
			fmt.Println("no instances")
			break
		}
		fmt.Printf("%s\n", instances[0].Data)
		check(registration.Deregister(ctx))
	}
	// Output:
	// 10.0.0.5:8080
	// no instances
}

func ExampleClient_WatchValue() {
	client, stop := exampleClient()
	defer stop()
	ctx := context.Background()

	for value, err := range client.WatchValue(ctx, "/workers") {
		check(err)
		fmt.Printf("%v %q\n", value.Exists, value.Data)
		if value.Exists {
			break
		}
		conn, err := client.Conn(ctx)
		check(err)
		_, err = conn.Create(ctx, "/workers", []byte("8"), wire.OpenACL, wire.ModePersistent)
		check(err)
	}
	// Output:
	// false ""
	// true "8"
}
