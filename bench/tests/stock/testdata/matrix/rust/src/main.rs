//! Rust's zookeeper-client: driver ADDRESS TIMEOUT_MS. See matrix_clients_test.go.

use std::collections::HashMap;
use std::env::var;
use std::fs::read_to_string;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use zookeeper_client as zk;

type Cache = Arc<Mutex<HashMap<String, String>>>;

/// Waits before a read is repeated. This library reports a lost connection by several kinds of errors.
async fn back_off(client: &zk::Client, error: zk::Error) {
    eprintln!("read failed: {error}");
    if client.state().is_terminated() {
        std::process::exit(1);
    }
    tokio::time::sleep(Duration::from_millis(100)).await;
}

async fn follow_value(client: zk::Client, cache: Cache, path: String) {
    loop {
        match client.get_and_watch_data(&path).await {
            Ok((data, _, watcher)) => {
                cache.lock().unwrap().insert(path.clone(), String::from_utf8_lossy(&data).into_owned());
                watcher.changed().await;
            }
            Err(zk::Error::NoNode) => break,
            Err(error) => back_off(&client, error).await,
        }
    }
    cache.lock().unwrap().remove(&path);
}

async fn follow_children(client: zk::Client, cache: Cache) {
    loop {
        match client.list_and_watch_children("/cache").await {
            Ok((names, watcher)) => {
                for path in names.iter().map(|name| format!("/cache/{name}")) {
                    let mut values = cache.lock().unwrap();
                    if !values.contains_key(&path) {
                        values.insert(path.clone(), String::new());
                        tokio::spawn(follow_value(client.clone(), cache.clone(), path));
                    }
                }
                watcher.changed().await;
            }
            Err(error) => back_off(&client, error).await,
        }
    }
}

async fn write(client: &zk::Client, prefix: &str, size: usize, count: usize) -> usize {
    let options = zk::CreateMode::PersistentSequential.with_acls(zk::Acls::anyone_all());
    let (paths, data): (Vec<_>, _) = ((0..count).map(|i| format!("{prefix}{i}-")).collect(), vec![0; size]);
    let replies: Vec<_> = paths.iter().map(|path| client.create(path, &data, &options)).collect();
    let mut succeeded = 0;
    for reply in replies {
        match reply.await {
            Ok(_) => succeeded += 1,
            Err(error) => eprintln!("write failed: {error}"),
        }
    }
    succeeded
}

async fn connect(address: &str, timeout: Duration) -> Result<zk::Client, zk::Error> {
    let mut connector = zk::Client::connector().with_session_timeout(timeout);
    if let (Ok(user), Ok(password)) = (var("DRIVER_USER"), var("DRIVER_PASSWORD")) {
        connector = connector.with_sasl(zk::SaslOptions::digest_md5(user, password));
    }
    let (Ok(identity), Ok(ca)) = (var("DRIVER_IDENTITY"), var("DRIVER_CA")) else {
        return connector.connect(address).await;
    };
    let (identity, ca) = (read_to_string(identity).unwrap(), read_to_string(ca).unwrap());
    let tls = zk::TlsOptions::new().with_pem_ca(&ca)?.with_pem_identity(&identity, &identity)?;
    connector.with_tls(tls).secure_connect(address).await
}

fn read_line() -> Option<String> {
    std::io::stdin().lines().next()?.ok()
}

#[tokio::main(flavor = "current_thread")]
async fn main() {
    let args: Vec<_> = std::env::args().collect();
    let timeout = Duration::from_millis(args[2].parse().unwrap());
    let client = connect(&args[1], timeout).await.unwrap();
    let cache = Cache::default();
    tokio::spawn(follow_children(client.clone(), cache.clone()));
    while let Some(line) = tokio::task::spawn_blocking(read_line).await.unwrap() {
        if let ["write", prefix, size, count] = line.split(' ').collect::<Vec<_>>()[..] {
            println!("{}", write(&client, prefix, size.parse().unwrap(), count.parse().unwrap()).await);
        } else {
            let values: Vec<_> = cache.lock().unwrap().values().filter(|value| !value.is_empty()).cloned().collect();
            println!("{}", values.join("|"));
        }
    }
}
