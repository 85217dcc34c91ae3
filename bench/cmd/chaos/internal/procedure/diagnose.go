package procedure

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/cookiejar"
	"os"
	"strings"

	"troupe/bench/chaos"
	"troupe/bench/cmd/chaos/internal/operator"
	"troupe/bench/cmd/chaos/internal/production"
	"troupe/wire"
	"troupe/wire/client"
)

// diagnosticOutput is the file to which diagnosticCommands write, in the machine's directory.
const diagnosticOutput = "diagnosis.out"

// superAuthPlaceholder stands for deployment.SuperAuth in a command.
const superAuthPlaceholder = "AS_SUPER_USER"

// What operators and monitoring systems ask of a server.
var (
	diagnosticCommands = []string{
		"status zoo.cfg",
		"check zoo.cfg",
		"top zoo.cfg --once",
		"sessions zoo.cfg",
		"log-level zoo.cfg --set debug --for 1s",
		"log " + production.LedgerPath + " zoo.cfg",
		"debug zoo.cfg --cpu-profile 0 --to " + diagnosticOutput,
		superAuthPlaceholder + " export zoo.cfg --path " + production.LedgerPath + " --to " + diagnosticOutput,
	}
	diagnosticWords = []string{"mntr", "stat", "cons", "dump", "wchs", "wchc", "wchp", "dirs", "envi", "hash", "isro"}
	diagnosticURLs  = []string{
		"/metrics", "/livez", "/readyz", "/readyz?voting", "/health", "/ready",
		"/commands/monitor", "/commands/stats", "/commands/connections", "/commands/dump", "/commands/watches",
		"/commands/watches_by_path", "/commands/leader", "/commands/zabstate", "/commands/servers",
		"/console/", "/console/overview?minutes=5", "/console/subtrees", "/console/course",
		"/console/znode?path=" + production.LedgerPath, "/console/export_subtree?path=" + production.LedgerPath,
	}
)

// diagnose inspects a server and the backup, as an operator would during an incident. Each request may fail while the fault
// lasts, and must succeed afterwards.
func (p *procedure) diagnose() error {
	machine := p.rnd.IntN(len(p.Servers))
	server := p.Servers[machine]
	requests := []func(context.Context) error{
		func(ctx context.Context) error { return p.browse(ctx, machine) },
		func(ctx context.Context) (err error) {
			for _, word := range diagnosticWords {
				_, failed := server.FourLetterWord(ctx, word)
				err = errors.Join(err, failed)
			}
			return err
		},
	}
	for _, command := range diagnosticCommands {
		requests = append(requests, func(ctx context.Context) error {
			_, err := p.Command(ctx, machine, strings.Fields(strings.Replace(command, superAuthPlaceholder, p.SuperAuth(), 1))...)
			return errors.Join(err, os.RemoveAll(p.File(machine, diagnosticOutput)))
		})
	}
	order := p.rnd.Perm(len(requests))
	err := p.duringFault(func() error {
		for _, i := range order {
			if err := p.Eventually(p.ctx, requests[i]); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	return p.verifyBackupFiles()
}

// verifyBackupFiles runs "troupe backup verify" only once, because it must not mistake the running backup's merges for damage.
func (p *procedure) verifyBackupFiles() error {
	if _, err := p.AwaitBackup(p.ctx); err != nil {
		return err
	}
	p.Report.Checked[production.CheckBackup]++
	if _, err := p.Command(p.ctx, 0, "backup", "verify", p.BackupDir()); err != nil {
		return production.Violated(production.CheckBackup, "%v", err)
	}
	return nil
}

// browse logs in to a machine's web console, and gets all diagnosticURLs.
func (p *procedure) browse(ctx context.Context, machine int) error {
	jar, err := cookiejar.New(nil)
	if err != nil {
		return err
	}
	browser := &http.Client{Jar: jar, Transport: operator.TransportOn(func() error { return p.Network.Enter(p.LANHost(machine)) })}
	defer browser.CloseIdleConnections()
	user, password, _ := strings.Cut(chaos.Superuser, ":")
	err = operator.AdminRequest(ctx, browser, http.MethodPost, "/console/login", fmt.Sprintf(`{"user":%q,"password":%q,"path":"/"}`, user, password))
	for _, path := range diagnosticURLs {
		err = errors.Join(err, operator.AdminRequest(ctx, browser, http.MethodGet, path, ""))
	}
	return err
}

// endSession ends the session that owns an ephemeral znode. The fault may end it first, and the command may then fail.
func (p *procedure) endSession() error {
	var owner *client.Conn
	var path string
	err := p.Eventually(p.ctx, func(ctx context.Context) (err error) {
		owner, err = operator.DialAs(ctx, chaos.Superuser, p.Addrs(p.rnd.IntN(len(p.Servers)))...)
		if err != nil {
			return err
		}
		path, err = owner.Create(ctx, fmt.Sprint("/chaos-owner-", owner.SessionID()), nil, production.CreatorACL, wire.ModeEphemeral)
		if err != nil {
			operator.CloseSession(ctx, owner)
		}
		return err
	})
	if err != nil {
		return err
	}
	defer operator.CloseSession(p.ctx, owner)
	machine := p.rnd.IntN(len(p.Servers))
	var reportedSuccess, remains bool
	err = p.duringFault(func() error {
		return p.WithSession(p.ctx, func(ctx context.Context, conn *client.Conn) error {
			_, commandErr := p.Command(ctx, machine, "sessions", "zoo.cfg", "--end", fmt.Sprint(owner.SessionID()))
			reportedSuccess = reportedSuccess || commandErr == nil
			if err := conn.Sync(ctx, "/"); err != nil {
				return err
			}
			_, err := conn.Exists(ctx, path, false)
			remains = err == nil
			if errors.Is(err, wire.NoNode) {
				return nil
			}
			return errors.Join(err, commandErr)
		})
	})
	if err != nil || !reportedSuccess {
		return err
	}
	return p.verifyEffect(!remains, "sessions --end", "the ephemeral znode %s remains", path)
}
