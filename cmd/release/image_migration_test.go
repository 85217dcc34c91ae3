//go:build linux

package main

import (
	"fmt"
	"strings"
)

// Three containers migrate offline on the official image's two volumes. Apache ZooKeeper runs with this machine's Java.
func testEmptiedAfterMigration(u *dockerUser) {
	const members = "server.1=zoo1:2888:3888;2181 server.2=zoo2:2888:3888;2181 server.3=zoo3:2888:3888;2181"
	u.write("zoo.cfg", "dataDir=/data\ndataLogDir=/datalog\ninitLimit=10\nsyncLimit=5\nadmin.enableServer=false\npreAllocSize=64\n"+
		strings.ReplaceAll(members, " ", "\n")+"\n")
	u.run(fmt.Sprintf("for id in 1 2 3; do mkdir data$id log$id && echo $id >data$id/myid && chown -R %d data$id log$id; done", imageUser))
	compose := func(moreVolumes, settings string) {
		var services []string
		for id := 1; id <= 3; id++ {
			services = append(services, fmt.Sprintf(`zoo%[1]d: {image: $IMAGE, hostname: zoo%[1]d, volumes: [%[2]s "./data%[1]d:/data", "./log%[1]d:/datalog"],
  environment: [ZOO_MY_ID=%[1]d, "ZOO_SERVERS=%[3]s"], %[4]s}`, id, moreVolumes, members, settings))
		}
		u.write("compose.yaml", "services: {"+strings.Join(services, ",\n  ")+"}\n")
	}
	java := strings.TrimSpace(u.run("realpath /usr/bin/java"))
	mounts := u.run(`for dir in /usr /lib /lib64 /etc/java*; do [ ! -e $dir ] || printf '"%s:%s:ro", ' $dir $dir; done`)
	compose(mounts+`"./zoo.cfg:/zoo.cfg:ro",`, fmt.Sprintf(`user: "%d", entrypoint: [%s, "-XX:TieredStopAtLevel=1",
  -cp, /usr/share/java/zookeeper.jar, org.apache.zookeeper.server.quorum.QuorumPeerMain, /zoo.cfg]`, imageUser, java))
	client := "docker run --rm --network emptied_default $IMAGE zkCli.sh -server "
	u.run("docker compose up -d")
	u.await(client+"zoo1 ls /", "zookeeper")
	u.run(client + "zoo1 create /old value")
	u.await(client+"zoo2 get /old && "+client+"zoo3 get /old", "value")
	u.run("docker compose down --timeout 0")

	compose("", "")
	const health = "docker compose exec zoo1 troupe ensemble health"
	u.run("docker compose up -d")
	u.await(health, "healthy: 3 of 3 voters")
	u.run(client + "zoo1 create /new value")
	empty := func(ids string) {
		u.run("docker compose down && for id in " + ids + "; do rm -r data$id/troupe log$id/troupe; done")
	}

	empty("2 3")
	u.run("docker compose up -d zoo2 zoo3")
	for _, service := range []string{"zoo2", "zoo3"} {
		u.await("! docker compose exec "+service+" troupe status", "import_waiting")
	}
	u.run("docker compose up -d")
	u.await("! docker compose exec zoo2 troupe status", "quorum_data_lost")
	u.run("docker compose stop zoo1 && docker compose run --rm zoo1 troupe ensemble recover /conf/zoo.cfg --yes && docker compose up -d")
	u.await(health, "healthy: 3 of 3 voters")
	u.run("docker compose restart") // as a reboot does
	u.await(client+"zoo3 ls /", "[new, old, zookeeper]")

	empty("1 2 3")
	u.run("docker compose up -d")
	u.await(client+"zoo3 ls /", "[old, zookeeper]")
}
