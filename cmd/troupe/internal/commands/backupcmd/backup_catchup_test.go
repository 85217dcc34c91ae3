//go:build integration

package backupcmd

import ()
