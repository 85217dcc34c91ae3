//go:build integration

package clickhouse

import (
	"bytes"
	"errors"
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
)

// requestCountSQL is a list of SQL statements that take about 4,900 requests on a plain ZooKeeper.
const requestCountSQL = `
create database d engine=Atomic
create table d.k (k UInt64, v String) engine=KeeperMap('/k') primary key k
insert into d.k select number, toString(number) from numbers(1000)
select count(), sum(k), max(v) from d.k => 1000 499500 999
select count() from d.k where k in (select number*3 from numbers(300)) => 300
alter table d.k update v='x' where k<500
delete from d.k where k<500
create table d.t (a UInt64, s String) engine=ReplicatedMergeTree('/clickhouse/t', 'r1') order by a
drop table d.t sync
drop table d.k sync`

// allFeaturesSQL is a list of statements that uses each kind of data that ClickHouse stores in Keeper, and leaves one of
// each. Functions are missing, because the embedded engine stores them on its disk.
const allFeaturesSQL = `
create database d engine=Atomic
create table d.k (k UInt64, v String) engine=KeeperMap('/k') primary key k
insert into d.k select number, toString(number) from numbers(5)
select v from d.k where k in (2, 3, 7) order by k => 2 3
delete from d.k where k<2
alter table d.k update v='x' where k=4
insert into d.k values (3, 'y')
select * from d.k order by k => 2 2 3 y 4 x
create table d.gone (k UInt64, v String) engine=KeeperMap('/gone') primary key k
insert into d.gone values (1, 'a')
truncate table d.gone
select count() from d.gone => 0
drop table d.gone sync
create table d.t (a UInt64) engine=ReplicatedMergeTree('/clickhouse/t', 'r1') order by a
create table d.u (a UInt64) engine=ReplicatedMergeTree('/clickhouse/t', 'r2') order by a
drop table d.u sync
create named collection c as a=1
alter named collection c set b=2
select name, mapKeys(collection) from system.named_collections ~> c ['a','b']
create workload all
select name from system.workloads ~> all
select generateSerialID('s') from numbers(3) => 0 1 2
create table d.m (x Int32) engine=MergeTree order by x
begin transaction
insert into d.m values (1)
commit
begin transaction
insert into d.m values (2)
rollback
select * from d.m ~> 1`

// checkStoredZnodes checks that a server has the znodes that ClickHouse leaves behind after running all test statements.
func checkStoredZnodes(t *testing.T, addr string) {
	t.Helper()
	c := connect(t, addr, nil)
	for path, want := range map[string]string{"/maps": "k", "/clickhouse/t/replicas": "r1",
		"/clickhouse/collections": "c.sql"} {
		if names, _, err := c.Children(wait.Context(t), path, false); err != nil || strings.Join(names, " ") != want {
			t.Errorf("%s has %q, %v; want %s", path, names, err, want)
		}
	}
	if data, _, err := c.Get(wait.Context(t), "/clickhouse/workloads", false); err != nil || !bytes.Contains(data, []byte("CREATE WORKLOAD")) {
		t.Errorf("/clickhouse/workloads = %q, %v; want a CREATE WORKLOAD statement", data, err)
	}
	if names, _, err := c.Children(wait.Context(t), "/clickhouse/transactions/log", false); err != nil || len(names) == 0 {
		t.Errorf("the transaction log has the children %q, %v; want at least one", names, err)
	}
}

// TestClickHouse_KeeperExtensionsReduceRequestCount: with Keeper's protocol extensions, ClickHouse needs an eighth of
// the requests. Pings, whose number depends on time, do not count.
func TestClickHouse_KeeperExtensionsReduceRequestCount(t *testing.T) {
	needEngine(t)
	r := newRecorder(t, startStandalone(t).Addr)
	startEngine(t, r.addr).play(requestCountSQL)
	n := len(r.exchanges(t))
	t.Logf("%d requests", n)
	if n > 650 || n < 10 {
		t.Error("want at most 650")
	}
}

// TestClickHouse_WorksWithEachConnectionOption: all test statements work with each connection option, and with all options
// together.
func TestClickHouse_WorksWithEachConnectionOption(t *testing.T) {
	needEngine(t)
	const compression, xid64, tracing = "use_compression", "use_xid_64", "pass_opentelemetry_tracing_context"
	for _, options := range [][]string{{compression}, {xid64}, {tracing}, {compression, xid64, tracing}} {
		t.Run(strings.Join(options, ","), func(t *testing.T) {
			t.Parallel()
			s := startStandalone(t)
			e := startEngine(t, s.Addr, options...)
			e.play(allFeaturesSQL)
			checkStoredZnodes(t, s.Addr)
			e.play(`insert into d.k select 100+number, randomString(100000) from numbers(9)
				select sum(length(v)) from d.k where k>=100 => 900000`)
		})
	}
}

// TestClickHouse_LosesNoRowWhenLeaderIsKilled: the leader of three servers is killed while ClickHouse inserts rows and
// ZooKeeper clients are connected. No acknowledged row is lost, transactions continue, and the ZooKeeper clients keep
// their sessions and see no Keeper extensions.
func TestClickHouse_LosesNoRowWhenLeaderIsKilled(t *testing.T) {
	needEngine(t)
	all := startEnsemble(t, servertest.TroupeBinary(t))
	for _, s := range all.Servers {
		awaitFeatures(t, s.Addr)
	}
	others := startZooKeeperClients(t, all.Addrs())
	e := startEngine(t, all.Addrs())
	e.play(allFeaturesSQL)
	var acknowledged []string
	for round := range 60 {
		row := fmt.Sprint(1000 + round)
		insert := "insert into d.k values (" + row + ", 'v')"
		e.send(insert)
		for _, n := range others {
			n.send(row)
		}
		if round == 20 {
			leader, err := all.Leader(wait.Context(t))
			require.NoError(t, err)
			require.NoError(t, all.Servers[leader].Kill())
		}
		if _, err := e.answer(); err != nil {
			wait.Succeeds(t, "ClickHouse inserts again", func() error { _, err := e.ask(insert); return err })
		}
		acknowledged = append(acknowledged, row)
		for i, n := range others {
			if got, err := n.answer(); err != nil || got != row+" own=true keeper=false" {
				t.Fatalf("ZooKeeper client %d reports %q, %v; want the row, its own session, and no Keeper extensions", i, got, err)
			}
		}
	}
	e.play("select k from d.k where k>=1000 order by k => " + strings.Join(acknowledged, " "))
	wait.Succeeds(t, "a transaction is committed again", func() error {
		_, begun := e.ask("begin transaction")
		_, inserted := e.ask("insert into d.m values (3)")
		_, committed := e.ask("commit")
		if err := errors.Join(begun, inserted, committed); err != nil {
			_, back := e.ask("rollback")
			return errors.Join(err, back)
		}
		return nil
	})
	e.play("select distinct x from d.m order by x ~> 1 3")
	require.NoError(t, all.Restart(wait.Context(t)))
	for _, s := range all.Servers {
		checkStoredZnodes(t, s.Addr)
	}
}

// startZooKeeperClients starts kazoo and Apache's Java client as ordinary ZooKeeper clients, and waits until both work.
func startZooKeeperClients(t *testing.T, addrs string) []*program {
	t.Helper()
	servertest.RequireDependency(t, servers.CheckInstalled(servers.Apache))
	classes, err := servertest.CompileJava("testdata/java", servers.ClassPath)
	servertest.RequireDependency(t, err)
	both := []*program{
		run(t, exec.Command("python3", "testdata/neighbour.py", addrs)),
		run(t, exec.Command("java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Dorg.slf4j.simpleLogger.defaultLogLevel=off",
			"-cp", classes+":"+servers.ClassPath, "Neighbour", addrs)),
	}
	for _, n := range both {
		n.play("0 => 0 own=true keeper=false")
	}
	return both
}
