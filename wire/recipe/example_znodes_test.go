package recipe_test

import (
	"context"
	"errors"
	"fmt"

	"troupe/wire"
	"troupe/wire/recipe"
)

func ExampleClient_Create() {
	client, stop := exampleClient()
	defer stop()
	ctx := context.Background()

	check(client.Create(ctx, "/jobs/2027/report", []byte("pending")))
	fmt.Println(errors.Is(client.Create(ctx, "/jobs/2027/report", nil), wire.NodeExists))
	// Output: true
}

func ExampleClient_Update() {
	client, stop := exampleClient()
	defer stop()

	for _, shard := range []string{"a", "b"} {
		value, err := client.Update(context.Background(), "/scheduler/shards", func(current recipe.Value) ([]byte, error) {
			return append(current.Data, shard...), nil
		})
		check(err)
		fmt.Printf("%s has version %d\n", value.Data, value.Version)
	}
	// Output:
	// a has version 0
	// ab has version 1
}

func ExampleClient_Set() {
	client, stop := exampleClient()
	defer stop()
	ctx := context.Background()
	check(client.Create(ctx, "/job", []byte("pending")))

	for job, err := range client.WatchValue(ctx, "/job") {
		check(err)
		fmt.Printf("%s\n", job.Data)
		if string(job.Data) != "pending" {
			break
		}
		// If another worker was faster, the watch yields its name.
		if _, err := client.Set(ctx, "/job", []byte("worker-1"), job.Version); !errors.Is(err, wire.BadVersion) {
			check(err)
		}
	}
	// Output:
	// pending
	// worker-1
}

func ExampleLeaderLock() {
	client, stop := exampleClient()
	defer stop()
	background := context.Background()

	var fence *wire.Check
	check(client.Lead(background, "/scheduler/leader", "", func(ctx context.Context, _ int64) error {
		fence = recipe.LeaderLock(ctx).Check()
		fmt.Println("as leader:", client.Create(ctx, "/scheduler/plan", nil, fence))
		return recipe.LeaderLock(ctx).Unlock(background)
	}))
	fmt.Println("afterwards, refused:", errors.Is(client.Delete(background, "/scheduler/plan", fence), wire.NoNode))
	// Output:
	// as leader: <nil>
	// afterwards, refused: true
}

func ExampleClient_WatchChildren() {
	client, stop := exampleClient()
	defer stop()
	ctx := context.Background()

	for names, err := range client.WatchChildren(ctx, "/jobs") {
		check(err)
		fmt.Println(names)
		if len(names) > 0 {
			break
		}
		check(client.Create(ctx, "/jobs/report", nil))
	}
	// Output:
	// []
	// [report]
}

func ExampleClient_WatchChanges() {
	client, stop := exampleClient()
	defer stop()
	ctx := context.Background()
	check(client.Create(ctx, "/jobs/report", []byte("pending")))

	for changes, err := range client.WatchChanges(ctx, "/jobs") {
		check(err)
		for _, change := range changes {
			fmt.Printf("%s %v %q\n", change.Path, change.Exists, change.Data)
		}
		if !changes[0].Exists {
			break
		}
		check(client.Delete(ctx, "/jobs/report"))
	}
	// Output:
	// /jobs true ""
	// /jobs/report true "pending"
	// /jobs/report false ""
}

func ExampleRegistration_Update() {
	client, stop := exampleClient()
	defer stop()
	ctx := context.Background()

	registration, err := client.Register(ctx, "/services/web", []byte("starting"))
	check(err)
	check(registration.Update(ctx, []byte("ready")))
	entry, err := client.Get(ctx, registration.Path())
	check(err)
	fmt.Printf("%s\n", entry.Data)
	// Output: ready
}
