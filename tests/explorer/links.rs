//! The server follows stored links. Beside each link stands what the page decodes from it, which
//! `harness/explore/page/src/link.test.ts` tests.

use super::{Site, list, text};
use crate::stored::{data, read_json};
use proofmark::registry;
use serde_json::{Value, json};
use std::iter;

#[test]
fn each_state_of_a_stored_link_is_reached() {
    let site = Site::of(registry());
    for file in ["links/f218c26/links.json", "links/23e537b/links.json"] {
        for (name, stored) in read_json(&data(file)).as_object().unwrap() {
            let opened = site.ask("/cases", &stored["link"]["asked"]);
            let tree = list(&stored["link"]["tree"]);
            for last in tree {
                let parent = |node: &&Value| node["parent"].as_u64().map(|index| &tree[index as usize]);
                let mut nodes: Vec<_> = iter::successors(Some(last), parent).collect();
                nodes.reverse();

                let steps = nodes[1..].iter().map(|node| json!({ "action": node["action"], "to": node["state"] }));
                let asked = json!({ "start": nodes[0]["state"], "steps": steps.collect::<Value>() });
                let path = site.ask(&format!("/cases/{}/path", text(&opened["case"])), &asked);
                assert_eq!(path["changed"], Value::Null, "{file}, {name}");

                // A link has the first digits of each state's name.
                let states = list(&path["states"]);
                assert_eq!(states.len(), nodes.len(), "{file}, {name}");
                for (state, node) in states.iter().zip(nodes) {
                    assert!(text(state).starts_with(text(&node["state"])), "{file}, {name}: {state}");
                }
            }
        }
    }
}
