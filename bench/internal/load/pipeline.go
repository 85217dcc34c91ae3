package load

import (
	"context"
	"errors"
	"slices"

	"troupe/wire"
	"troupe/wire/client"
)

// pipeline sends requests in batches, and returns the outcome of each. An error that is not expected ends it.
func pipeline(ctx context.Context, conn *client.Conn, requests []wire.Request, expected ...error) (outcomes []error, err error) {
	const batchSize = 200
	replies := make(chan error, batchSize)
	for batch := range slices.Chunk(requests, batchSize) {
		for _, request := range batch {
			if err := conn.Go(request, func(r client.Reply) { replies <- r.Err() }); err != nil {
				return nil, err
			}
		}
		for range batch {
			select {
			case err := <-replies:
				if err != nil && !slices.Contains(expected, err) {
					return nil, err
				}
				outcomes = append(outcomes, err)
			case <-ctx.Done():
				return nil, context.Cause(ctx)
			}
		}
	}
	return outcomes, nil
}

// deleteDescendants deletes everything below some znodes. Most znodes are leaves, so it lists only those whose deletion fails.
func deleteDescendants(ctx context.Context, conn *client.Conn, parents []string) error {
	var children []string
	for _, parent := range parents {
		names, _, err := conn.Children(ctx, parent, false)
		if err != nil && !errors.Is(err, wire.NoNode) {
			return err
		}
		for _, name := range names {
			children = append(children, parent+"/"+name)
		}
	}
	outcomes, err := pipeline(ctx, conn, deleteRequests(children), wire.NoNode, wire.NotEmpty)
	var inner []string
	for i, outcome := range outcomes {
		if errors.Is(outcome, wire.NotEmpty) {
			inner = append(inner, children[i])
		}
	}
	if len(inner) == 0 {
		return err
	}
	if err := deleteDescendants(ctx, conn, inner); err != nil {
		return err
	}
	_, err = pipeline(ctx, conn, deleteRequests(inner), wire.NoNode)
	return err
}

func deleteRequests(paths []string) (requests []wire.Request) {
	for _, path := range paths {
		requests = append(requests, &wire.Delete{Path: path, Version: client.AnyVersion})
	}
	return requests
}
