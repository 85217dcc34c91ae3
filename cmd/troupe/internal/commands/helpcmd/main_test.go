//go:build integration

package helpcmd

import (
	"testing"

	"troupe/cmd/troupe/internal/commands/cmdtest"
)

func TestMain(m *testing.M) { cmdtest.Main(m) }
