package production

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"troupe/bench/chaos"
	"troupe/bench/servers"
	"troupe/bench/servers/lan"
	"troupe/wire"
)

const (
	plainPort    = 2181
	tlsPort      = 2281
	whitelistKey = "4lw.commands.whitelist="
)

// LANHost returns the number of a machine's host on the LAN, which both sites share.
func (d *Deployment) LANHost(machine int) int { return d.hostOffset + machine + 1 }

func (d *Deployment) ipOf(machine int) string { return lan.IP(d.LANHost(machine)) }

// HostOf returns a machine's host as the configuration files have it.
func (d *Deployment) HostOf(machine int) string {
	if d.Options.Profile.HostNames {
		return chaos.HostName(d.LANHost(machine))
	}
	return d.ipOf(machine)
}

// IsHostOf reports whether a host in the membership is a machine's. A self-managed spare registers its IP address.
func (d *Deployment) IsHostOf(machine int, host string) bool {
	return host == d.ipOf(machine) || host == chaos.HostName(d.LANHost(machine))
}

func (d *Deployment) installHostsFile() error {
	var text strings.Builder
	text.WriteString("127.0.0.1 localhost\n")
	for host := 1; host <= sites*d.machineCount(); host++ {
		text.WriteString(lan.IP(host) + " " + chaos.HostName(host) + "\n")
	}
	return chaos.InstallStore(d.sharedFile("hosts"), []byte(text.String()))
}

// enter moves the calling thread to a machine.
func (d *Deployment) enter(machine int) error {
	err := d.Network.Enter(d.LANHost(machine))
	if err == nil && d.Options.Profile.HostNames {
		err = lan.UseHostsFile(d.sharedFile("hosts"))
	}
	return err
}

// MemberLine returns a server.N line as the manual passes it to a command: without its prefix and its client port.
func (d *Deployment) MemberLine(id wire.ServerID, machine int) string {
	return fmt.Sprintf("%d=%s:2888:3888", id, d.HostOf(machine))
}

// fileLine returns a server.N line as an operator writes it into a zoo.cfg.
func (d *Deployment) fileLine(id wire.ServerID, machine int, isVoter bool) string {
	line := "server." + d.MemberLine(id, machine) + RoleSuffix(isVoter)
	switch profile := d.Options.Profile; {
	case !profile.ClientPortInLine:
		return line
	case profile.TLSPortOnly:
		return fmt.Sprint(line, ";;", tlsPort)
	}
	return fmt.Sprint(line, ";", plainPort)
}

// clientPortLines returns the keys for a machine's client ports and four-letter words.
func (d *Deployment) clientPortLines(machine int) []string {
	profile := d.Options.Profile
	lines := []string{fmt.Sprint("clientPort=", plainPort), "clientPortAddress=" + d.ipOf(machine)}
	if profile.TLSPortOnly {
		lines = []string{"clientPort=", fmt.Sprint("secureClientPort=", tlsPort)}
	}
	if profile.ClientTLS {
		lines = append(lines, "client.portUnification=true")
	}
	if profile.ClientTLS || profile.TLSPortOnly {
		lines = append(lines, "ssl.keyStore.location="+d.File(machine, "server.pem"), "ssl.trustStore.location="+d.sharedFile("client-ca.pem"))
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
func (d *Deployment) listMembers(spec *servers.ServerSpec, machine int, id wire.ServerID, isVoter bool) {
	profile := d.Options.Profile
	lines := make(map[wire.ServerID]string)
	for member := range profile.Voters + profile.Observers {
		lines[wire.ServerID(member+1)] = d.fileLine(wire.ServerID(member+1), member, member < profile.Voters)
	}
	maps.Copy(lines, d.PrintedLines)
	lines[id] = d.fileLine(id, machine, isVoter)
	if profile.WildcardSelf {
		lines[id] = strings.Replace(lines[id], d.HostOf(machine), "0.0.0.0", 1)
	}
	spec.Config = slices.DeleteFunc(spec.Config, func(line string) bool { return strings.HasPrefix(line, "server.") })
	spec.Config = append(spec.Config, slices.Sorted(maps.Values(lines))...)
	if profile.ClientPortInLine {
		spec.Config = servers.MergeConfig(spec.Config, []string{"clientPort=", "clientPortAddress=", "secureClientPort="})
	}
}

// withAllWords runs an action while the servers answer every four-letter word.
func (d *Deployment) withAllWords(ctx context.Context, action func() error) error {
	drawn := d.Options.Profile.FourLetterWords
	if drawn == "*" {
		return action()
	}
	whitelist := func(words string) error {
		for machine := range d.Servers {
			if err := d.EditConfig(machine, whitelistKey+words); err != nil {
				return err
			}
			if err := d.RunUntilSuccess(ctx, machine, "reload", "zoo.cfg"); err != nil {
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

// EditConfig changes a setting in a machine's zoo.cfg, as servers.MergeConfig does.
func (d *Deployment) EditConfig(machine int, setting string) error {
	text, err := os.ReadFile(d.ZooCfg(machine))
	if err != nil {
		return err
	}
	lines := servers.MergeConfig(strings.Split(string(text), "\n"), []string{setting})
	return chaos.InstallStore(d.ZooCfg(machine), []byte(strings.Join(lines, "\n")))
}

func RoleSuffix(isVoter bool) string {
	if isVoter {
		return ""
	}
	return ":observer"
}
