//! Follows links to the explorer, as its page does.

use super::program::path_of;
use serde::Deserialize;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::io::{BufRead, BufReader};
use std::process::{Child, Command, Stdio};

/// A link, and what the page reads from it. `harness/explore/page/src/link.test.ts` holds the page to that.
#[derive(Deserialize)]
pub(crate) struct Link {
    fragment: String,
    link: Decoded,
}

/// The parts of a link that the server is asked for.
#[derive(Deserialize)]
struct Decoded {
    asked: Value,
    tree: Vec<Node>,
    cursor: usize,
}

#[derive(Deserialize)]
struct Node {
    parent: Option<usize>,
    action: Option<String>,
    /// The first digits of the state's name.
    state: String,
}

/// Follows each link from its initial state to where the reader stood.
pub(crate) fn follow(links: &BTreeMap<String, Link>) {
    let server = Server::start();
    assert!(links.values().any(|link| link.fragment.contains("&tree=%7E")), "no link has a deflated tree");
    for (name, Link { link, .. }) in links {
        let opened = server.ask("/cases", &link.asked);
        let case = opened["case"].as_str().unwrap_or_else(|| panic!("{name}: {opened}"));
        let mut way = Vec::new();
        let mut at = Some(link.cursor);
        while let Some(node) = at {
            way.push(&link.tree[node]);
            at = link.tree[node].parent;
        }
        way.reverse();
        let steps: Vec<_> = way[1..].iter().map(|node| json!({ "action": node.action, "to": node.state })).collect();
        let path = server.ask(&format!("/cases/{case}/path"), &json!({ "start": way[0].state, "steps": steps }));
        assert_eq!(path["changed"], Value::Null, "{name}");
        let states = path["states"].as_array().expect("a path has states");
        assert_eq!(states.len(), way.len(), "{name}");
        for (state, node) in states.iter().zip(way) {
            assert!(state.as_str().is_some_and(|state| state.starts_with(&node.state)), "{name}: {state}");
        }
    }
}

/// The explorer, until it is dropped.
struct Server {
    child: Child,
    url: String,
}

impl Server {
    fn start() -> Self {
        let arguments = ["explore", "--listen", "127.0.0.1:0", "--format", "json"];
        let mut child = Command::new(path_of("proofmark")).args(arguments).stdout(Stdio::piped()).spawn().unwrap();
        let mut line = String::new();
        BufReader::new(child.stdout.take().expect("it is piped")).read_line(&mut line).unwrap();
        let started: Value = serde_json::from_str(&line).unwrap_or_else(|error| panic!("{error}: {line}"));
        let url = started["url"].as_str().expect("it tells its address").to_owned();
        Self { child, url }
    }

    fn ask(&self, path: &str, body: &Value) -> Value {
        let answer = ureq::post(format!("{}api/v1{path}", self.url)).send_json(body);
        answer.and_then(|mut answer| answer.body_mut().read_json()).unwrap_or_else(|error| panic!("{path}: {error}"))
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
