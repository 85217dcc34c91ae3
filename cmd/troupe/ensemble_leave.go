package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/spf13/cobra"

	"troupe/actors/admin/httpapi/local"
	"troupe/actors/config"
	"troupe/wire/peermsg"
)

const leaveLong = `Remove the server of a zoo.cfg from its ensemble, for example before its machine
is decommissioned. The server keeps voting until the new membership is committed.
Then this command exits, and you can stop the server. If it is started again, it
rejoins the ensemble.

Merely stopping a server does not remove it from the ensemble.

This command is for self-managed ensembles (ensemble.servers). Run it on the
server's machine, as the server's user.`

const holdLong = `'troupe ensemble hold' pauses the automatic membership changes of a self-managed
ensemble (ensemble.servers), and 'troupe ensemble resume' resumes them.
'troupe ensemble add', remove and replace keep working meanwhile.`

// errNotYet means that the ensemble did not apply a membership request before the timeout.
var errNotYet = errors.New("timed out waiting for the ensemble to apply the membership change")

func newMembershipCommand(w peermsg.MembershipRequest, short, long, done string) *cobra.Command {
	var c configFlag
	wait := time.Minute
	cmd := &cobra.Command{
		Use:     string(w),
		Short:   short,
		Long:    long,
		Example: "  troupe ensemble " + string(w) + " zoo.cfg",
		RunE: func(cmd *cobra.Command, _ []string) error {
			cfg, err := c.loadPartial()
			if err != nil {
				return err
			}
			ctx, cancel := context.WithTimeout(cmd.Context(), wait)
			defer cancel()
			if err := requestMembership(ctx, cfg, w); err != nil {
				return err
			}
			fmt.Fprintln(cmd.OutOrStdout(), done)
			return nil
		},
	}
	c.bind(cmd)
	cmd.Flags().DurationVar(&wait, "wait", wait, "how long to wait for the ensemble to apply the request")
	return cmd
}

// requestMembership repeats a membership request to the local server until the ensemble has applied it.
func requestMembership(ctx context.Context, cfg *config.Config, w peermsg.MembershipRequest) error {
	const answerTime, pause = 15 * time.Second, 200 * time.Millisecond
	t, err := local.NewTransport(ctx, cfg.DataDir, answerTime)
	if err != nil {
		return fmt.Errorf("cannot reach the server through the admin socket in %s; check that the server is running, and is the same Troupe release as this command: %w", cfg.DataDir, err)
	}
	for why := "the server has not answered yet"; ; {
		done, now, err := requestMembershipOnce(ctx, &http.Client{Transport: t}, "http://localhost"+cfg.Admin.CommandURL+"/"+string(w))
		switch {
		case err != nil && ctx.Err() == nil:
			return err
		case done:
			return nil
		case now != "":
			why = now
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return fmt.Errorf("%w: %s", errNotYet, why)
		}
	}
}

func requestMembershipOnce(ctx context.Context, c *http.Client, url string) (done bool, why string, err error) {
	q, err := http.NewRequestWithContext(ctx, http.MethodPost, url, nil)
	if err != nil {
		return false, "", err
	}
	r, err := c.Do(q)
	if err != nil {
		return false, "", fmt.Errorf("the server does not answer the request to change the ensemble's membership: %w", err)
	}
	defer r.Body.Close()
	var answer struct {
		Done       bool
		Why, Error string
	}
	if err := json.NewDecoder(io.LimitReader(r.Body, 1<<16)).Decode(&answer); err != nil {
		return false, "", fmt.Errorf("cannot read the server's response: %w", err)
	}
	if answer.Error != "" {
		return false, "", errors.New(answer.Error)
	}
	return answer.Done, answer.Why, nil
}
