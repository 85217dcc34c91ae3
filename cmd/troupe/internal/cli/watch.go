package cli

import (
	"errors"
	"strings"

	"troupe/wire"
	"troupe/wire/client"
)

var watchCommands = map[string]command{
	"addWatch": {usage: "[-m mode] path # optional mode is one of [PERSISTENT, PERSISTENT_RECURSIVE] - default is PERSISTENT_RECURSIVE", path: explicitPath,
		flags: flagSet{letters: "m:"}, min: 1, max: 1, run: addWatch},
	"watch":         {usage: "[-R] [-n count] path", path: optionalPath, flags: flagSet{letters: "Rn:"}, min: 1, max: 1, streams: true, run: watch},
	"removewatches": {usage: "path [-c|-d|-a] [-l]", path: explicitPath, flags: flagSet{letters: "cdal"}, min: 1, max: -1, run: removeWatches},
	"printwatches":  {usage: "on|off", max: -1, offline: true, run: printWatches},
}

func addWatch(c *invocation) error {
	mode := wire.WatchPersistentRecursive
	if c.hasFlag('m') {
		switch strings.ToUpper(c.flags['m']) {
		case "PERSISTENT":
			mode = wire.WatchPersistent
		case "PERSISTENT_RECURSIVE":
		default:
			return c.usage
		}
	}
	path, err := c.path()
	if err != nil {
		return severityError{err, severityFatal}
	}
	return zkCliError(c.AddWatch(c.ctx, path, mode), path)
}

func removeWatches(c *invocation) error {
	path, err := c.path()
	if err != nil {
		return err
	}
	kind := wire.WatcherAny
	switch {
	case c.hasFlag('c'):
		kind = wire.WatcherChildren
	case c.hasFlag('d'):
		kind = wire.WatcherData
	}
	before := c.Watching(path)
	removed := eventsOfRemoval(before, kind)
	if len(removed) == 0 {
		return zkCliError(wire.NoWatcher, path)
	}
	err = c.RemoveWatches(c.ctx, path, kind)
	if err != nil && c.hasFlag('l') && (errors.Is(err, client.ErrNotSent) || errors.Is(err, client.ErrConnectionLost)) {
		c.ForgetWatches(path, kind)
		err = nil
	}
	if err != nil {
		return zkCliError(err, path)
	}
	for _, event := range removed {
		c.shell.printNotice("SyncConnected", event, path, noZxid)
	}
	return nil
}

// eventsOfRemoval returns the names of the events with which a client reports that it has removed watches.
func eventsOfRemoval(w client.WatchSet, kind wire.WatcherType) (events []string) {
	if w.Data && kind != wire.WatcherChildren {
		events = append(events, "DataWatchRemoved")
	}
	if w.Child && kind != wire.WatcherData {
		events = append(events, "ChildWatchRemoved")
	}
	if (w.Persistent || w.Recursive) && kind == wire.WatcherAny {
		events = append(events, "PersistentWatchRemoved")
	}
	return events
}

func printWatches(c *invocation) error {
	if len(c.args) > 0 {
		c.shell.printEvents.Store(c.args[0] == "on")
		c.setField("on", c.args[0] == "on")
		return nil
	}
	on := c.shell.printEvents.Load()
	c.line("printwatches is %s", map[bool]string{true: "on", false: "off"}[on])
	c.setField("on", on)
	return nil
}
