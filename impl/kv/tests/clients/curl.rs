//! The examples in the reference of the HTTP API print what the page says.

use crate::http::mask_identity;
use crate::manual::{blocks, page, replace_ports};
use crate::programs::{command, is_installed};
use crate::servers::Servers;
use proofmark_test_support::{Process, wait_until};
use serde_json::{Deserializer, Value};

#[test]
fn the_examples_with_curl_print_what_the_manual_says() {
    if !is_installed("curl", &["curl", "--version"]) {
        return;
    }
    let store = Servers::store("raft");
    let page = replace_ports(&page("reference/http-api.md"), &[(2379, store.ports[0])]);
    let blocks = blocks(&page);
    let examples: Vec<_> = blocks.windows(2).filter(|pair| pair[0].1.starts_with("curl")).collect();
    assert!(!examples.is_empty());
    for pair in examples {
        let [("sh", script), ("json", expected)] = *pair else { panic!("an example lacks its output: {pair:?}") };
        let expected = messages(expected);
        let mut printed = Vec::new();
        // On a busy machine, the time limit of a watch may end it early.
        wait_until(script, || {
            printed = messages(&Process::start(command("sh").args(["-ec", script]), store.directory.path()).finish());
            !script.contains("/v3/watch") || printed.len() >= expected.len()
        });
        assert_eq!(printed, expected, "{script}");
    }
}

fn messages(text: &str) -> Vec<Value> {
    let mut messages: Vec<_> = Deserializer::from_str(text).into_iter().map(|message| message.expect(text)).collect();
    messages.iter_mut().for_each(mask_identity);
    messages
}
