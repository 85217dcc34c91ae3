//go:build integration

package ensemblecmd

import (
	"testing"

	"troupe/cmd/troupe/internal/commands/cmdtest"
)

func TestMain(m *testing.M) { cmdtest.Main(m) }
