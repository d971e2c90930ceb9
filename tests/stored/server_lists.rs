//! Lists of servers for `ring`.

use super::{Directory, assert_fields};
use serde_json::json;

#[test]
fn a_list_has_the_same_servers_and_places_keys_as_before() {
    let here = Directory::with(&["server-lists/23e537b/servers.txt"]);
    let shown = here.run("ring show servers.txt", 0);
    assert_fields(&shown, &json!({ "algorithm": "ring-xxh3-v1", "virtual_nodes": 160, "ignored": [] }));

    let servers = shown["servers"].as_array().unwrap();
    let expected =
        [("cache-1:11211", 1, 0.259_131_741), ("cache-2:11211", 2, 0.505_722_825), ("cache-3:11211", 1, 0.235_145_434)];
    assert_eq!(servers.len(), expected.len());
    for (server, (name, weight, share)) in servers.iter().zip(expected) {
        assert_fields(server, &json!({ "name": name, "weight": weight, "domain": null }));
        assert!((server["share"].as_f64().unwrap() - share).abs() < 1e-9, "{server}");
    }

    let keys = json!([
        { "key": "user:1", "position": "3b577afd7fed9501", "servers": ["cache-1:11211", "cache-2:11211"] },
        { "key": "user:2", "position": "69a0366b760b5c02", "servers": ["cache-2:11211", "cache-1:11211"] },
        { "key": "user:3", "position": "5e7c378e945db807", "servers": ["cache-2:11211", "cache-3:11211"] },
    ]);
    assert_eq!(here.run("ring owner servers.txt user:1 user:2 user:3 --replicas 2", 0)["keys"], keys);
}
