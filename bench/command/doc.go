// Package command implements "troupe bench". It converts flags to the options of a benchmark package (load, sweep,
// scenario, failover), and writes the report as Markdown to standard output and optionally as JSON. The hidden
// subcommand ceiling-server runs the no-op baseline server.
package command
