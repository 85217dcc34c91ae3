//go:build integration

package backup

import (
	"bytes"
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
)

func TestScheduler_ReportsFailuresButNotAStartingServer(t *testing.T) {
	down := &unavailableError{errors.New("connection refused")}
	for name, c := range map[string]struct {
		openErr    error
		downFrom   time.Duration
		downUntil  time.Duration
		wantFailed bool
	}{
		"the server starts within a minute": {downUntil: time.Minute},
		"the server never starts":           {downUntil: time.Hour, wantFailed: true},
		"the server stops after a backup":   {downFrom: 30 * time.Second, downUntil: time.Minute, wantFailed: true},
		"the S3 endpoint is invalid":        {openErr: errors.New("invalid AWS_ENDPOINT_URL"), wantFailed: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			var log bytes.Buffer
			ctx, cancel := context.WithTimeout(t.Context(), 2*startGrace)
			defer cancel()
			started := time.Now()
			open := func() (*Store, error) { return &Store{storage: dirStorage(t.TempDir())}, c.openErr }
			NewScheduler(20*time.Second, zerolog.New(&log)).Run(ctx, "there", open, func(context.Context, *Store) (*Result, error) {
				if age := time.Since(started); c.downFrom <= age && age < c.downUntil {
					return nil, down
				}
				return &Result{Time: time.Now()}, nil
			})
			if failed := strings.Count(log.String(), "backup_failed"); (failed > 1) != c.wantFailed || ctx.Err() == nil {
				t.Errorf("%s: %d failures, want some: %t, and no early end\n%s", name, failed, c.wantFailed, &log)
			}
		})
	}
}
