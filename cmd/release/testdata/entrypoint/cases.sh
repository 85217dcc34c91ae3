# shellcheck shell=bash disable=SC2016,SC2086,SC2154
# Deployments that the seeded combinations do not reach. The output of each function case_* is in the file golden.

auth='-e ZOO_ENABLE_AUTH=yes -e ZOO_SERVER_USERS=app -e ZOO_SERVER_PASSWORDS=secret'
serve='exec zkServer.sh start-foreground'
own_jaas='Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_app="secret" user_kafka="other"; };'

case_mounted_jaas() {
	echo "$own_jaas" >jaas
	local path=/opt/bitnami/zookeeper/conf/zoo_jaas.conf
	start $auth -v "$PWD/jaas:$path" "$IMAGE"
	inside zkCli.sh create /authenticated
	chmod 600 jaas
	start $auth -e JVMFLAGS=-Djava.security.auth.login.config=$path "$IMAGE"
}

case_mounted_java_env() {
	echo 'JVMFLAGS=-Xmx1g' >java.env
	start $auth -v "$PWD/java.env:/conf/java.env" "$IMAGE"
	inside zkCli.sh create /authenticated
}

case_data_in_another_volume() {
	local top=/var/lib/zookeeper
	start -v "$PWD/volume:$top" -e ZOO_DATA_DIR=$top/data -e ZOO_DATA_LOG_DIR=$top/data "$IMAGE"
	start "$IMAGE"
}

case_log_dir() {
	local script
	for script in : 'export ZOO_LOG_DIR=/logs' 'export ZOO_LOG_DIR=${ZOO_LOG_DIR:-/logs}' ZOO_LOG_DIR=/logs/own; do
		echo "$script"
		once -e ZOO_CFG_audit_enable=true "$IMAGE" bash -c "$script"'
			printenv ZOO_LOG_DIR; sh -c "zkServer.sh start" 2>/dev/null; find /data /logs -maxdepth 2 -name "*.log" | sort'
	done
}

case_check_of_roots_files() {
	install -d -o 1000 data
	start -v "$PWD/data:/data" "$IMAGE" bash -c "$serve"
	docker stop "$container" >/dev/null
	once $auth -v "$PWD/data:/data" "$IMAGE" troupe check
	echo "$own_jaas" >jaas && chmod 600 jaas
	once -v "$PWD/data:/data" -v "$PWD/jaas:/jaas" -e JVMFLAGS=-Djava.security.auth.login.config=/jaas "$IMAGE" troupe check
}

# A second container has the variables, but no myid.
case_commands_without_the_volume() {
	local member='-e ZOO_MY_ID=2 -e ZOO_SERVERS=server.2=localhost:2888:3888;2182 -e ZOO_STANDALONE_ENABLED=false' command
	start $member -e ZOO_LOG_LEVEL=INFO "$IMAGE" /entrypoint.sh /run.sh
	for command in 'zkServer.sh status' 'troupe cli ls /' 'zkCli.sh -server localhost:2182 ls /'; do
		verdict docker run --rm --network "container:$container" $member "$IMAGE" $command
	done
	once $member "$IMAGE" troupe check
}

case_refusals() {
	once -e ZOO_ENABLE_AUTH=yes "$IMAGE"
	once -e ZOO_MY_ID=x "$IMAGE" bash -c 'echo the script runs; zkServer.sh start'
	once --read-only "$IMAGE"
	once "$IMAGE" missing
}
