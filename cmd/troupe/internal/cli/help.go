package cli

import "strings"

// helpTexts describes each command and its flags. The last line of each text is an example.
var helpTexts = map[string]string{
	"addWatch": `Add a persistent watch, which reports every change until it is removed.
  -m <mode>   PERSISTENT: the znode and its list of children; PERSISTENT_RECURSIVE: the whole subtree
addWatch -m PERSISTENT /config`,
	"addauth": `Authenticate this session with an additional identity.
addauth digest ann:secret`,
	"cat": `Print exactly the data of a znode, without adding a newline. On a terminal, control characters are escaped.
cat /config/app`,
	"cd": `Change the working znode; the default is /. From then on, paths may be relative, and ls, get and find need none.
cd /app`,
	"close": `Close the session without exiting the shell.
close`,
	"config": `Show the membership of the ensemble.
  -c   only the version and the addresses for clients
  -w   watch for a change
  -s   also show the znode's stat
config -c`,
	"connect": `Close the session, and connect to another server.
connect 127.0.0.1:2182`,
	"create": `Create a znode. Without -p, its parent has to exist.
  -p         create missing parents, empty and with their parent's ACL; without data, succeed if the znode exists
  -s         sequential: the server adds a number of ten digits to the name
  -e         ephemeral: the znode is deleted when this session ends
  -c         container: the server deletes the znode some time after its last child
  -t <ms>    TTL: delete the znode once it has no children and is unchanged for this long
  -b         the data are given in base64
  data       in quotes if it contains spaces
  acl        such as world:anyone:r or auth::cdrwa; the default is the parent's ACL, and in zkCli.sh world:anyone:cdrwa
create -p /app/greeting "hello, world"`,
	"delete": `Delete a znode without children.
  -v <version>   only if the data have this version
delete /app/greeting`,
	"deleteall": `Delete a znode and all its descendants.
  -b <size>   how many znodes to delete in one transaction; the default is 1000
deleteall /old`,
	"delquota": `Delete the quota of a znode, or one limit of it.
  -n, -N   the soft or hard limit of the number of znodes
  -b, -B   the soft or hard limit of the bytes
delquota -N /app`,
	"du": `Show the bytes of data and the number of znodes in a subtree, and in that of each child, largest first.
  -s   only the total
  -n   rank by the number of znodes instead of the bytes
du /app`,
	"exit": `Close the session and exit the shell.
exit`,
	"find": `List the znodes of a subtree that match all conditions. Ctrl-C stops the search.
  -name <pattern>   the name contains this text; with * or ?, the whole name matches. Percent-encoded names also match decoded
                    With slashes, as in brokers/ids, it includes the names of the parents
  -data <text>      the data contain this text; gzip is unpacked, up to 8 MiB
  -i                ignore case
  -limit <count>    end after this many matches
find /app -name *.json -data db1.example.com`,
	"get": `Show the data of a znode.
  -s   also show its stat
  -w   set a watch
  -b   print base64
  -x   print a hexadecimal dump
get -s /config`,
	"getAcl": `Show the ACL of a znode.
  -s   also show its stat
getAcl /config`,
	"getAllChildrenNumber": `Count the znodes below a path.
getAllChildrenNumber /app`,
	"getEphemerals": `List the ephemeral znodes of this session, all or those below a path.
getEphemerals /locks`,
	"help": `List all commands, or explain one.
help create`,
	"history": `List the recent commands, with the numbers that redo takes.
history`,
	"listquota": `Show the quota of a znode and its usage.
listquota /app`,
	"ls": `List the children of a znode.
  -s   also show its stat
  -w   set a watch on the list of children
  -R   list all descendants
  -?   show the flags
ls -R /app`,
	"printwatches": `Turn the printing of watch events on or off. Without an argument, show the setting.
printwatches off`,
	"put": `Store data in a znode. A missing znode and its parents are created, with their parent's ACL.
  -v <version>   only if the znode exists, and its data have this version
  -acl <acl>     the znode's ACL, such as sasl:app:cdrwa; it also replaces that of an existing znode
  -allow-empty   store the standard input even if it is empty
  data           without it, 'troupe cli put PATH <FILE' stores exactly the bytes of the standard input
put /config/app "workers=4"`,
	"quit": `Close the session and exit the shell.
quit`,
	"reconfig": `Change the membership of the running ensemble.
  -s                 also show the stat of /zookeeper/config
  -v <version>       only if the configuration has this version, in hexadecimal
  -add <servers>     add servers, or change them
  -remove <ids>      remove servers
  -members <list>    the complete new membership
  -file <path>       a file with the complete new membership
reconfig -add 4=10.0.0.4:2888:3888;2181`,
	"redo": `Repeat a command from the history.
redo 3`,
	"removewatches": `Remove the watches that this session has set on a znode.
  -c   only those for its children
  -d   only those for its data
  -a   all
  -l   remove them locally even if the server is unreachable
removewatches /config -d`,
	"set": `Change the data of a znode.
  -s             also show its stat
  -v <version>   only if the data have this version
  -b             the data are given in base64
set /config "a=1"`,
	"setAcl": `Set the ACL of a znode. The permissions are c (create children), d (delete children), r (read), w (write) and a (admin).
  -s             also show its stat
  -v <version>   only if the ACL has this version
  -R             include all descendants
setAcl /config world:anyone:r,auth::cdrwa`,
	"setquota": `Set a quota on a subtree. A soft limit only causes a warning in the server's log.
So does a hard limit, unless the servers have enforceQuota=true: then they refuse the write.
  -n, -N <number>   the soft or hard limit of the number of znodes
  -b, -B <bytes>    the soft or hard limit of the bytes
setquota -N 1000 /app`,
	"stat": `Show the stat of a znode: its versions, times and sizes.
  -w   set a watch
stat /config`,
	"sync": `Wait until this server has every write that the leader has committed so far.
sync /`,
	"version": `Show the version of this shell.
version`,
	"watch": `Print an event for every change of a znode and of its list of children, until Ctrl-C or SIGTERM. It fails if the session is lost.
Changes are not reported while the shell reconnects; it says when that happens.
  -R           include all descendants
  -n <count>   exit after this many events
watch -R /config`,
	"whoami": `Show the identities of this session.
whoami`,
}

// help lists all commands, or explains the one that is its argument.
func help(c *invocation) error {
	if len(c.args) > 0 {
		return explainCommand(c, c.args[0])
	}
	c.line("troupe cli [--server host:port[,host:port]/chroot] [command [args]]")
	for _, name := range commandNames() {
		usage := strings.TrimSpace(name + " " + commands[name].usage)
		c.line("\t%s", usage)
		c.add("commands", usage)
	}
	return nil
}

func explainCommand(c *invocation, name string) error {
	text, ok := helpTexts[name]
	if !ok {
		return unknownCommandError(name)
	}
	usage := strings.TrimSpace(name + " " + commands[name].usage)
	last := strings.LastIndexByte(text, '\n')
	c.line("%s\n\n%s\n\nExample:\n  %s", usage, text[:last], text[last+1:])
	c.add("commands", usage)
	return nil
}
