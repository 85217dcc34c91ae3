// Package manual embeds the manual, a set of Markdown pages, and renders and searches it for "troupe help".
//
// Tests check the statements that code can verify, and generate the configuration reference from the parser's own table.
package manual

import (
	"embed"
	"strings"
)

//go:embed *.md
var files embed.FS

// Group is a part of the manual.
type Group string

// The groups, in the order of the table of contents.
const (
	GettingStarted  Group = "Getting started"
	Migration       Group = "Migration"
	Security        Group = "Security"
	Operations      Group = "Operations"
	Troubleshooting Group = "Troubleshooting"
	Reference       Group = "Reference"
)

// ContentsPage is the name of the page that links to all other pages.
const ContentsPage = "contents"

// Page is a page of the manual.
type Page struct {
	Group   Group
	Name    string // the argument of "troupe help", and the file's name without ".md"
	Summary string
}

// Pages lists all pages in reading order.
var Pages = []Page{
	{GettingStarted, ContentsPage, "the table of contents of the manual"},
	{GettingStarted, "quickstart", "try locks, failover, registration and live configuration on your own machine"},
	{GettingStarted, "concepts", "znodes, sessions, watches, replication, and the equivalents of etcd's commands"},
	{GettingStarted, "recipes", "locks, failover, service registration and live configuration"},
	{GettingStarted, "wrapped-commands", "signals, background processes and files under troupe lock, register and mirror"},
	{GettingStarted, "install", "source, Debian package, archive"},
	{GettingStarted, "docker", "the container image: variables, volumes, start scripts, Bitnami"},
	{GettingStarted, "production", "deploy three servers with mTLS, SASL, systemd, backups and alerts"},
	{GettingStarted, "site", "the site directory: deploy changes, add and remove teams"},
	{GettingStarted, "checklist", "production checklist, sizing and performance tuning"},

	{Migration, "migration", "start on the data of Apache ZooKeeper, and roll back"},
	{Migration, "live-migration", "replace a running ZooKeeper ensemble, and keep its sessions"},
	{Migration, "clickhouse", "replace ClickHouse Keeper"},

	{Security, "tls", "TLS, mTLS, key stores, certificate revocation"},
	{Security, "authentication", "SASL, Kerberos, super users, the quorum secret"},
	{Security, "access-control", "ACLs, and who may use which endpoint"},
	{Security, "rotation", "rotate certificates, passwords and the quorum secret"},
	{Security, "audit", "the audit log"},

	{Operations, "configuration", "the zoo.cfg, ensembles, observers, timeouts"},
	{Operations, "operating", "start and stop, rolling restart, log files, ports"},
	{Operations, "membership", "add, remove and replace servers; self-managed ensembles"},
	{Operations, "upgrading", "upgrade and rollback"},
	{Operations, "backups", "continuous and nightly backups, to a directory or S3"},
	{Operations, "restore", "restore an ensemble from a backup: point in time, timelines, drills"},
	{Operations, "subtrees", "undo a change; restore, export and import subtrees"},
	{Operations, "monitoring", "health checks, the web console, metrics, alerts"},
	{Operations, "kubernetes", "the Helm chart, plain manifests, Docker Compose"},

	{Troubleshooting, "troubleshooting", "symptoms and remedies"},
	{Troubleshooting, ErrorsPage, "the errors of the Java client, kazoo and go-zookeeper"},
	{Troubleshooting, "codes", "the codes that troupe status and the health report"},
	{Troubleshooting, "diagnostics", "log level, profiles, support bundle"},
	{Troubleshooting, "actors", "see the actors, crash one, and find the one that is busy or stuck"},
	{Troubleshooting, "recovery", "disaster recovery: quorum loss, data loss, split brain"},

	{Reference, "keys", "configuration reference"},
	{Reference, "commands", "command-line reference"},
	{Reference, "http-api", "the admin server's HTTP API, and four-letter words"},
	{Reference, "limits", "limits, overload protection, memory"},
	{Reference, "compatibility", "differences from Apache ZooKeeper"},
	{Reference, "clients", "tested client libraries, local sessions, read-only mode"},
	{Reference, "testservers", "in-memory servers for application tests"},
	{Reference, "chaos", "test the servers or your own application under faults"},
	{Reference, "reliability", "guarantees and failure modes"},
	{Reference, "performance", "benchmark results, and how to benchmark your own ensemble"},
	{Reference, "changelog", "the changes in this release"},
}

// File returns the path of the page's file, relative to this package.
func (p Page) File() string { return p.Name + ".md" }

// Text returns the page's Markdown source.
func (p Page) Text() string {
	b, err := files.ReadFile(p.File())
	if err != nil {
		panic(err) // the files are embedded, and a test compares them with Pages
	}
	return string(b)
}

// Format renders Markdown for a terminal. Tables become lists, because their rows are wider than any terminal.
func Format(text string, width int) string {
	p := printer{width: width}
	for line := range strings.Lines(text) {
		p.line(strings.TrimRight(line, "\n"))
	}
	p.flush()
	return p.out.String()
}

// EscapeCell escapes a text for a table cell.
func EscapeCell(text string) string { return strings.ReplaceAll(text, "|", `\|`) }
