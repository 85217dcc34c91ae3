package chaos

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"troupe/actors/config/serverlist"
	"troupe/bench/servers"
	"troupe/bench/servers/lan"
	"troupe/wire"
)

const (
	plainPort    = 2181
	tlsPort      = 2281
	whitelistKey = "4lw.commands.whitelist="
)

// lanHost returns the number of a machine's host on the LAN, which both sites share.
func (d *deployment) lanHost(machine int) int { return d.hostOffset + machine + 1 }

func (d *deployment) ipOf(machine int) string { return lan.IP(d.lanHost(machine)) }

func hostName(lanHost int) string { return fmt.Sprint("zoo", lanHost) }

// hostOf returns a machine's host as the configuration files have it.
func (d *deployment) hostOf(machine int) string {
	if d.options.profile.HostNames {
		return hostName(d.lanHost(machine))
	}
	return d.ipOf(machine)
}

// isHostOf reports whether a host in the membership is a machine's. A self-managed spare registers its IP address.
func (d *deployment) isHostOf(machine int, host string) bool {
	return host == d.ipOf(machine) || host == hostName(d.lanHost(machine))
}

func (d *deployment) installHostsFile() error {
	text := "127.0.0.1 localhost\n"
	for host := 1; host <= sites*d.machineCount(); host++ {
		text += lan.IP(host) + " " + hostName(host) + "\n"
	}
	return installStore(d.sharedFile("hosts"), []byte(text))
}

// enter moves the calling thread to a machine.
func (d *deployment) enter(machine int) error {
	err := d.network.Enter(d.lanHost(machine))
	if err == nil && d.options.profile.HostNames {
		err = lan.UseHostsFile(d.sharedFile("hosts"))
	}
	return err
}

// memberLine returns a server.N line as the manual passes it to a command: without its prefix and its client port.
func (d *deployment) memberLine(id wire.ServerID, machine int) string {
	return fmt.Sprintf("%d=%s:2888:3888", id, d.hostOf(machine))
}

// fileLine returns a server.N line as an operator writes it into a zoo.cfg.
func (d *deployment) fileLine(id wire.ServerID, machine int, isVoter bool) string {
	line := "server." + d.memberLine(id, machine) + roleSuffix(isVoter)
	switch profile := d.options.profile; {
	case !profile.ClientPortInLine:
		return line
	case profile.TLSPortOnly:
		return fmt.Sprint(line, ";;", tlsPort)
	}
	return fmt.Sprint(line, ";", plainPort)
}

// clientPortLines returns the keys for a machine's client ports and four-letter words.
func (d *deployment) clientPortLines(machine int) []string {
	profile := d.options.profile
	lines := []string{fmt.Sprint("clientPort=", plainPort), "clientPortAddress=" + d.ipOf(machine)}
	if profile.TLSPortOnly {
		lines = []string{"clientPort=", fmt.Sprint("secureClientPort=", tlsPort)}
	}
	if profile.ClientTLS {
		lines = append(lines, "client.portUnification=true")
	}
	if profile.ClientTLS || profile.TLSPortOnly {
		lines = append(lines, "ssl.keyStore.location="+d.file(machine, "server.pem"), "ssl.trustStore.location="+d.sharedFile("client-ca.pem"))
		if profile.RequireClientAuth {
			lines = append(lines, "sessionRequireClientSASLAuth=true")
		} else {
			lines = append(lines, "ssl.clientAuth=none")
		}
	}
	return append(lines, whitelistKey+profile.FourLetterWords)
}

// listMembers writes the server.N lines of a static ensemble into the specification of one of its servers. The lines
// for the other servers are those that the commands have printed, if any.
func (d *deployment) listMembers(spec *servers.ServerSpec, machine int, id wire.ServerID, isVoter bool) {
	profile := d.options.profile
	lines := make(map[wire.ServerID]string)
	for member := range profile.Voters + profile.Observers {
		lines[wire.ServerID(member+1)] = d.fileLine(wire.ServerID(member+1), member, member < profile.Voters)
	}
	maps.Copy(lines, d.printedLines)
	lines[id] = d.fileLine(id, machine, isVoter)
	if profile.WildcardSelf {
		lines[id] = strings.Replace(lines[id], d.hostOf(machine), "0.0.0.0", 1)
	}
	spec.Config = slices.DeleteFunc(spec.Config, func(line string) bool { return strings.HasPrefix(line, "server.") })
	spec.Config = append(spec.Config, slices.Sorted(maps.Values(lines))...)
	if profile.ClientPortInLine {
		spec.Config = servers.MergeConfig(spec.Config, []string{"clientPort=", "clientPortAddress=", "secureClientPort="})
	}
}

// usePrintedLine puts the line that the last command has printed into the zoo.cfg of the servers that start from now on.
// The server on the machine must be able to start with it too.
func (p *procedure) usePrintedLine(command string, machine int, id wire.ServerID) error {
	output := strings.Split(strings.TrimSpace(string(p.output)), "\n")
	line := output[len(output)-1]
	if err := p.verifyEffect(strings.HasPrefix(line, fmt.Sprintf("server.%d=", id)), command, "its last line is %q", line); err != nil {
		return err
	}
	p.printedLines[id] = line
	text, err := os.ReadFile(p.zooCfg(machine))
	if err != nil {
		return err
	}
	edited := servers.MergeConfig(strings.Split(string(text), "\n"), []string{line})
	if err := installStore(p.file(machine, "printed.cfg"), []byte(strings.Join(edited, "\n"))); err != nil {
		return err
	}
	_, err = p.run(p.ctx, machine, "check", "printed.cfg")
	return p.verifyEffect(err == nil, command, "server.%d would not start with the printed line: %v", machine+1, err)
}

// verifyAddresses checks a membership that a command has stored.
func (p *procedure) verifyAddresses(command string, members []serverlist.Server) error {
	// Curator uses only the servers whose lines have a client port, unless no line has one.
	portInLine := p.options.profile.ClientPortInLine || p.options.profile.SelfManaged
	isWrong := func(s serverlist.Server) bool { return s.HasWildcard() || s.HasClientPort() != portInLine }
	return p.verifyEffect(!slices.ContainsFunc(members, isWrong), command, "the membership is %q", serverlist.FormatLines(members))
}

// withAllWords runs an action while the servers answer every four-letter word.
func (d *deployment) withAllWords(ctx context.Context, action func() error) error {
	drawn := d.options.profile.FourLetterWords
	if drawn == "*" {
		return action()
	}
	whitelist := func(words string) error {
		for machine := range d.Servers {
			if err := d.editConfig(machine, whitelistKey+words); err != nil {
				return err
			}
			if err := d.runUntilSuccess(ctx, machine, "reload", "zoo.cfg"); err != nil {
				return err
			}
		}
		return nil
	}
	if err := whitelist("*"); err != nil {
		return err
	}
	return errors.Join(action(), whitelist(drawn))
}

// editConfig changes a setting in a machine's zoo.cfg, as servers.MergeConfig does.
func (d *deployment) editConfig(machine int, setting string) error {
	text, err := os.ReadFile(d.zooCfg(machine))
	if err != nil {
		return err
	}
	lines := servers.MergeConfig(strings.Split(string(text), "\n"), []string{setting})
	return installStore(d.zooCfg(machine), []byte(strings.Join(lines, "\n")))
}
