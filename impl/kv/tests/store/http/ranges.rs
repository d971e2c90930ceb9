//! Reads in pages, which name the revision of the first.

use super::{Cluster, b64, number};
use serde_json::{Value, json};

with_each_protocol!(pages_at_any_node_show_the_revision_of_the_first);
async fn pages_at_any_node_show_the_revision_of_the_first(protocol: proofmark_impl::kv::Protocol) {
    let cluster = Cluster::start(3, &format!("--protocol {}", protocol.name())).await;
    let writer = &cluster.nodes[0];
    for key in ["a", "b", "c"] {
        writer.put(key, "old").await;
    }
    let whole = writer.ok("kv/range", json!({"key": b64("a"), "range_end": b64("z")})).await;
    let revision = number(&whole["header"]["revision"]);

    writer.ok("kv/deleterange", json!({"key": b64("b")})).await;
    let mut pages = Vec::<Value>::new();
    for (left, (node, first)) in (1..=3).rev().zip(cluster.nodes.iter().zip(["a", "a\0", "b\0"])) {
        writer.put("c", "new").await;
        let latest = writer.put(&format!("a{left}"), "new").await;
        let request = json!({"key": b64(first), "range_end": b64("z"), "limit": 1, "revision": revision});
        let page = node.ok("kv/range", request).await;
        assert_eq!((number(&page["count"]), number(&page["header"]["revision"])), (left, latest));
        assert_eq!(page["more"] == true, left > 1);
        pages.push(page["kvs"][0].clone());
    }
    assert_eq!(json!(pages), whole["kvs"]);
}

#[tokio::test]
async fn a_page_fails_once_the_history_lacks_its_revision() {
    let cluster = Cluster::start(1, "--history 64KiB").await;
    let node = &cluster.nodes[0];
    let request = json!({"key": b64("a"), "revision": node.put("a", "old").await});
    node.put("a", &"x".repeat(40 << 10)).await;
    assert_eq!(node.ok("kv/range", request.clone()).await["kvs"][0]["value"], b64("old"));
    node.put("a", &"x".repeat(40 << 10)).await;
    let (status, answer) = node.request("kv/range", request).await.answer().await;
    assert_eq!((status, &answer["error"]), (400, &json!("etcdserver: mvcc: required revision has been compacted")));
}
