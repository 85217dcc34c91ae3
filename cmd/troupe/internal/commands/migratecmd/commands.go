// Package migratecmd has the commands that migrate from Apache ZooKeeper and from ClickHouse Keeper.
package migratecmd

import "github.com/spf13/cobra"

// Commands returns the commands, in the order of 'troupe --help'.
func Commands() []*cobra.Command { return []*cobra.Command{newTakeover(), newMigrate()} }
