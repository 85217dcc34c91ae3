package recipe_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/zktest"
	"troupe/wire"
	"troupe/wire/recipe"
)

// With these settings, a partitioned server keeps its clients for longer than the test lasts.
func TestRemoval_LeavesAPartitionedServer(t *testing.T) {
	t.Parallel()
	for name, create := range map[string]func(*testing.T, *recipe.Client) (znode string, remove func(context.Context) error){
		"a lock": func(t *testing.T, c *recipe.Client) (string, func(context.Context) error) {
			l := lock(t, c)
			return l.Path(), l.Unlock
		},
		"a registration": func(t *testing.T, c *recipe.Client) (string, func(context.Context) error) {
			r, err := c.Register(wait.Context(t), "/services/web", nil)
			require.NoError(t, err)
			return r.Path(), r.Deregister
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			ensemble := zktest.Ensemble(t, 3, zktest.Config("tickTime=20000", "syncLimit=50"))
			c := connect(t, ensemble.ConnectString(), recipe.WithSessionTimeout(time.Hour))
			znode, remove := create(t, c)
			ensemble.ServerOf(sessionOf(t, c)).CutOff()
			require.NoError(t, remove(wait.Context(t)))
			if _, err := conn(t, c).Exists(wait.Context(t), znode, false); !errors.Is(err, wire.NoNode) {
				t.Errorf("exists %s: got %v, want NoNode", znode, err)
			}
		})
	}
}
