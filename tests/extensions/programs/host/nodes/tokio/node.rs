//! Maelstrom's unique-ids. Each id holds the order of four tasks, a random number and the time.
use serde_json::{json, Value};
use std::collections::hash_map::RandomState;
use std::hash::{BuildHasher, Hasher};
use std::sync::{Arc, Mutex};
use std::time::{Duration, UNIX_EPOCH};
use tokio::io::{AsyncBufReadExt, BufReader};

async fn answer(message: Value) {
    let order = Arc::new(Mutex::new(String::new()));
    let tasks = ['0', '1', '2', '3'].map(|i| {
        let order = order.clone();
        tokio::spawn(async move {
            tokio::time::sleep(Duration::from_millis(10)).await;
            order.lock().unwrap().push(i);
        })
    });
    for task in tasks {
        task.await.unwrap();
    }
    let random = RandomState::new().build_hasher().finish().to_string();
    let time = UNIX_EPOCH.elapsed().unwrap().as_millis() as u64;
    let body = json!({"type": format!("{}_ok", message["body"]["type"].as_str().unwrap()),
        "in_reply_to": message["body"]["msg_id"], "id": [*order.lock().unwrap(), random, time]});
    println!("{}", json!({"src": message["dest"], "dest": message["src"], "body": body}));
}

#[tokio::main]
async fn main() {
    let mut lines = BufReader::new(tokio::io::stdin()).lines();
    while let Some(line) = lines.next_line().await.unwrap() {
        tokio::spawn(answer(serde_json::from_str(&line).unwrap()));
    }
}
