package main

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"time"

	"github.com/spf13/cobra"

	"troupe/actors/telemetry/logs"
	"troupe/cmd/troupe/remote"
)

const logLevelLong = `Print the log level of a running server, or change it with --set. The change
applies to this one server, until it restarts or the --for duration has passed.

` + targetHelp

func newLogLevel() *cobra.Command {
	var level string
	var duration time.Duration
	cmd := new(operation).bind(&cobra.Command{
		Use:     "log-level",
		Short:   "Print or change the log level of a running server",
		Long:    logLevelLong,
		Example: "  troupe log-level zoo.cfg\n  troupe log-level zoo.cfg --set debug --for 10m",
		PreRunE: func(cmd *cobra.Command, args []string) error {
			cmd.PreRun(cmd, args) // cobra skips PreRun if PreRunE is set, so call it here
			if !cmd.Flags().Changed("set") && duration != 0 || duration < 0 {
				return &usageError{errors.New("--for needs --set and a positive duration, as in --set debug --for 10m")}
			}
			if _, err := logs.ParseLevel(level); err != nil && cmd.Flags().Changed("set") {
				return &usageError{err}
			}
			return nil
		},
	}, func(ctx context.Context, admin *remote.AdminClient) (string, any, error) {
		answer := struct {
			remote.Result
			Level string `json:"level"`
			Until string `json:"until,omitempty"`
		}{Result: remote.ResultOf(nil)}
		method, command := http.MethodGet, "log_level"
		if level != "" {
			method, command = http.MethodPost, "set_log_level?"+url.Values{"level": {level}, "for": {duration.String()}}.Encode()
		}
		err := admin.Command(ctx, method, command, &answer)
		if answer.Until != "" {
			return answer.Level + " until " + answer.Until, answer, err
		}
		return answer.Level, answer, err
	})
	cmd.Flags().StringVar(&level, "set", "", "the new level: trace, debug, info, warn or error")
	cmd.Flags().DurationVar(&duration, "for", 0, "return to the earlier level after this time")
	return cmd
}
