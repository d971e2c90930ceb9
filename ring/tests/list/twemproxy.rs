//! Configurations of twemproxy.

use super::{assert_refused, read, read_pool};

#[test]
fn a_pool_is_read() {
    let text = "cache:
      listen: 127.0.0.1:22121
      sentinels:
       - 10.0.1.1:26379:1
      servers:
       - 10.0.0.1:6379:2
       - \"10.0.0.2:6379:1 Shard-2\"
      # - 10.0.0.3:6379:1
       - /run/redis.sock:3
       - ::1:6379:4
       - 10.0.0.4:6379:0
      redis: true";
    assert_eq!(read(text), ("10.0.0.1:6379 2, shard-2 1, /run/redis.sock 3, [::1]:6379 4".into(), vec![3, 11]));
    assert_refused("pool:\n  sentinels:\n   - a:1:1", 1, "no pool has the key servers");
}

#[test]
fn the_style_of_yaml_does_not_matter() {
    for text in [
        "servers:\n- a:1:1\n- b:1:2 x",
        "- a:1:1\n- b:1:2 x",
        "pool:\n\u{a0}servers:\u{a0}\n -\u{a0}a:1:1\n - b:1:2\u{a0}x",
        "---\npool: {servers: [a:1:1, 'b:1:2 x']}\n...",
        "pool:\r\n\tservers: # two\r\n\t\t- a:1:1\r\n\t\t- b:1:2 x",
        "{\"pool\": {\"servers\": [\n\"a:1:1\",\n\"b:1:2 x\"\n]}}",
        "first: &a a:1:1\nall: &all [*a, b:1:2 x]\npool:\n  servers: *all",
        "kind: ConfigMap\ndata:\n  pools.yml: |\n    pool:\n      servers:\n      - a:1:1\n      - b:1:2 x\n",
    ] {
        assert_eq!(read(text), ("a:1 1, x 2".into(), vec![]), "{text}");
    }
}

#[test]
fn pools_can_share_and_override_servers() {
    let text =
        "base: &base\n  servers: [a:1:1]\ncopy: *base\nmerged:\n  <<: [*base]\nown:\n  servers: [b:1:1]\n  <<: *base
list:\n- name: item\n  servers: [c:1:1]";
    assert_refused(text, 3, "--pool: \"base\", \"copy\", \"merged\", \"own\", \"item\"");
    let servers = ["copy", "merged", "own", "item"].map(|pool| read_pool(text, pool).0);
    assert_eq!(servers, ["a:1 1", "a:1 1", "b:1 1", "c:1 1"]);
}

#[test]
fn malformed_pools_are_refused() {
    for (lines, line, cause) in [
        ("   -b:1:1", 6, "invalid YAML"),
        ("    -b:1:1", 4, "not one server"),
        ("   - host: b", 5, "not one server"),
        ("   - ${B}:1:1", 5, "fill in the variables"),
        ("   - 'b:1:1", 5, "invalid YAML"),
        ("   - a:1:2", 5, "already in line 4"),
        ("  servers: []", 5, "servers twice"),
        ("loop: &loop [*loop]", 5, "its own anchor"),
    ] {
        let text = format!("pool:\n  redis: true\n  servers:\n   - a:1:1\n{lines}\nother:\n- x");
        assert_refused(&text, line, cause);
    }
    assert_refused("data:\n  file: |\n\n    pool:\n      servers:\n      - a:1:x", 6, "the weight \"x\"");
}

#[test]
fn aliases_and_nesting_are_not_expanded() {
    let doubling = (0..100).map(|n| format!("a{}: &a{0} [*a{n}, *a{n}]", n + 1)).collect::<Vec<_>>().join("\n");
    let text = |depth| format!("a0: &a0 x\n{doubling}\ndeep:\n{}x\npool:\n  servers: [a:1:1]", "- ".repeat(depth));
    assert_eq!(read(&text(100)).0, "a:1 1");
    assert_refused(&text(20_000), 103, "recursion limit");
}
