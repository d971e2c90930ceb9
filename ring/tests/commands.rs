//! Runs the commands on files, as a user does.

use serde_json::{Value, json};
use std::fs;
use std::process::Command;
use tempfile::TempDir;

#[test]
fn encodings_and_line_endings_do_not_move_keys() {
    let files = Files::new();
    let expected = files.run("owner list --keys keys");
    let utf_16 = |text: &str| format!("\u{feff}{text}").encode_utf16().flat_map(u16::to_le_bytes).collect::<Vec<_>>();
    files.write("list", utf_16("Host;Port;Weight;Rack\r\nC;1;2;Y\r\n;;;\r\nB;1;1;X\r\nA;1;1;X\r\n"));
    files.write("keys", format!("\u{feff}{}\r\r", keys().join("\r")));
    assert_eq!(files.run("owner list --keys keys"), expected);
    assert_eq!((expected.code, expected.out.lines().count(), expected.err.as_str()), (0, 201, ""));
}

#[test]
fn a_closed_pipe_ends_the_output_silently() {
    let files = Files::new();
    let (reader, writer) = std::io::pipe().unwrap();
    drop(reader);
    let mut command = Command::new(env!("CARGO_BIN_EXE_proofmark-ring"));
    let output = command.current_dir(&files.0).args(["ring", "show", "list"]).stdout(writer).output().unwrap();
    assert_eq!((output.status.code(), output.stderr), (Some(0), Vec::new()));
}

#[test]
fn ignored_lines_are_reported_in_both_formats() {
    let files = Files::new();
    files.write("list", "a:1\nb:1 0\n");
    assert_eq!(files.run("show list").err, "warning: list: line 2: ignored `b:1 0`: the weight is 0\n");
    let expected = json!({
        "algorithm": "ring-xxh3-v1",
        "virtual_nodes": 7,
        "servers": [{ "name": "a:1", "weight": 1, "domain": null, "share": 1.0, "load": 1.0 }],
        "max_load": 1.0,
        "ignored": [{ "source": "list", "line": 2, "text": "b:1 0", "reason": "the weight is 0" }],
    });
    assert_eq!(files.json("show list --virtual-nodes 7"), expected);
}

#[test]
fn ordinary_lists_give_their_servers() {
    let files = Files::new();
    for (name, servers, ignored) in [
        ("nginx-server-name.conf", "10.0.0.1:8080 1, 10.0.0.2:8080 1", &[][..]),
        ("twemproxy-sentinels.yml", "shard-1 1, shard-2 1", &["sentinels"]),
        ("servers.env", "cache-a.example:11211 1, cache-b.example:11211 1, cache-c.example:11211 1", &[]),
        ("name-and-address.csv", "10.0.0.1:11211 1, 10.0.0.2:11211 2", &["Hostname", "Availability Zone", "Notes"]),
        ("urls.txt", "10.0.0.1:6379 1, 10.0.0.2:6379 1", &[]),
        ("haproxy.cfg", "10.0.0.1:80 10, 10.0.0.2:80 20", &[]),
        ("no-ports.txt", "10.0.0.1 1, 10.0.0.2 1, 10.0.0.3 1", &[]),
    ] {
        files.write(name, fs::read(format!("{}/tests/lists/{name}", env!("CARGO_MANIFEST_DIR"))).unwrap());
        let shown = files.json(&format!("show {name}"));
        let show = |server: &Value| format!("{} {}", server["name"].as_str().unwrap(), server["weight"]);
        assert_eq!(items(&shown["servers"]).map(show).collect::<Vec<_>>().join(", "), servers, "{name}");
        assert_eq!(items(&shown["ignored"]).map(|line| &line["text"]).collect::<Vec<_>>(), ignored, "{name}");
    }
}

#[test]
fn a_pool_is_chosen_in_both_lists_of_a_change() {
    let files = Files::new();
    files.write("old", "upstream web { server w:1; }\nupstream cache { server a:1; server b:1; }");
    files.write("new", "backend cache\n server a a:1\nbackend web\n server w w:1");
    let Run { code, err, .. } = files.run("show old");
    assert!(code == 2 && err.contains("line 2") && err.contains("--pool: \"web\", \"cache\""), "{err}");
    assert_eq!(files.json("diff old --to new --pool cache"), files.json("diff old --remove b:1 --pool cache"));
}

#[test]
fn a_server_that_is_not_found_is_named_without_its_password() {
    let Run { code, err, .. } = Files::new().run("diff list --remove redis://me:hunter2@d:1?password=hunter2");
    assert!(code == 2 && err.contains("no server is named d:1;"), "{err}");
}

#[test]
fn diff_lists_exactly_the_keys_whose_owner_changes() {
    let files = Files::new();
    files.write("new", "a:1\nc:1 2\nd:1");
    let diff = files.json("diff list --to new --keys keys");
    assert_eq!(files.json("diff list --remove B:01 --add d:1 --keys keys"), diff);

    let [old, new] = ["list", "new"].map(|list| files.json(&format!("owner {list} --keys keys")));
    let pairs = items(&old["keys"]).zip(items(&new["keys"])).filter(|(old, new)| old != new);
    let moved =
        pairs.map(|(old, new)| json!({ "key": old["key"], "from": old["servers"][0], "to": new["servers"][0] }));
    assert_eq!(diff["moved_keys"], moved.collect::<Value>());
    assert!(items(&diff["moved_keys"]).count() > 50);
    assert_eq!((&diff["key_count"], &diff["ideal"]), (&json!(200), &json!(0.25)));
    assert_eq!(files.run("diff list --to list").out, "moved: 0.0% of the ring (0.0% with perfect balance)\n");
}

#[test]
fn a_load_limit_of_100_percent_gives_exact_shares() {
    let placed = Files::new().json("owner list key-7 --keys keys --load-limit 100");
    let load = |name| items(&placed["keys"]).filter(|key| key["servers"] == json!([name])).count();
    assert_eq!(["a:1", "b:1", "c:1"].map(load), [50, 50, 100]);
}

#[test]
fn replicas_that_share_a_domain_cause_a_warning() {
    let files = Files::new();
    assert_eq!(files.run("owner list key --replicas 2").err, "");
    assert_eq!(files.run("owner list key --replicas 3").err, "warning: 3 replicas share 2 failure domains\n");
}

#[test]
fn text_from_files_stays_text() {
    let (files, name) = (Files::new(), "/<script>&\u{1b}[2J\u{202e}\u{ffff}.sock");
    files.write("list", format!("{name}\n\u{1b}[2J"));
    files.write("keys", "\u{1b}[2J");
    for command in ["show list", "owner list --keys keys", "diff list --add a:1 --keys keys", "draw list -o ring.svg"] {
        let Run { code, out, err } = files.run(command);
        assert!(code == 0 && !(out + &err).contains(['\u{1b}', '\u{202e}']), "{command}");
    }
    assert_eq!(files.json("show list")["servers"][0]["name"], name);
    let svg = files.read("ring.svg");
    assert!(svg.contains(r">/&lt;script&gt;&amp;\u{1b}[2J\u{202e}\u{ffff}.sock<") && !svg.contains("<script"));
}

#[test]
fn drawing_replaces_its_output_but_never_a_list() {
    let files = Files::new();
    files.write("new", "a:1");
    for output in ["list", "./list", "new", "."] {
        assert_eq!(files.run(&format!("draw list --to new -o {output}")).code, 2, "{output}");
    }
    #[cfg(unix)]
    {
        std::os::unix::fs::symlink("list", files.0.path().join("link")).unwrap();
        assert_eq!(files.run("draw list -o link").code, 2);
    }
    assert_eq!([files.read("list"), files.read("new")], [LIST, "a:1"]);
    assert_eq!(files.run("draw list -o missing/ring.svg").code, 74);

    files.write("ring.svg", "old");
    assert_eq!(files.run("draw missing -o ring.svg").code, 2);
    assert_eq!(files.read("ring.svg"), "old");
    assert_eq!(files.run("draw list -o ring.svg").out, "wrote ring.svg\n");
    assert!(files.read("ring.svg").ends_with("</svg>\n"));
}

#[test]
fn mistakes_exit_with_2_and_name_the_cause() {
    let files = Files::new();
    files.write("empty", "# nothing\n");
    files.write("wrong", "a:1\nb:1 heavy");
    files.write("latin-1", b"caf\xe9:1");
    files.write("many", "k\n".repeat(1_000_001));
    for (command, cause) in [
        ("show missing", "error: cannot read missing"),
        ("show empty", "empty: no servers found"),
        ("show wrong", "wrong: line 2: the weight \"heavy\""),
        ("show latin-1", "not UTF-8"),
        ("show list --virtual-nodes 4000000000", "the limit is 4194304"),
        ("owner list", "<KEY>"),
        ("owner list --keys many", "more than 1000000 keys"),
        ("owner list key --replicas 4", "only 3 servers"),
        ("owner list key --load-limit 99", "at least 100"),
        ("diff list", "use --add, --remove or --to"),
        ("diff list --remove d:1", "no server is named d:1"),
        ("diff list --add a:1", "two members are named \"a:1\""),
        ("diff list --remove a:1 --remove b:1 --remove c:1", "at least one member"),
    ] {
        let Run { code, out, err } = files.run(command);
        assert!(code == 2 && out.is_empty() && err.contains(cause), "{command}: {code} {err}");
    }
}

#[test]
fn the_command_can_be_added_to_another_program() {
    let [command] = proofmark_ring::cli::commands().try_into().unwrap();
    assert_eq!(command.get_name(), "ring");
    clap::Command::new("proofmark").subcommand(command).debug_assert();
}

/// A working directory with the files `list` and `keys`.
struct Files(TempDir);

#[derive(Debug, PartialEq)]
struct Run {
    code: i32,
    out: String,
    err: String,
}

impl Files {
    fn new() -> Self {
        let files = Self(tempfile::tempdir().unwrap());
        files.write("list", LIST);
        files.write("keys", keys().join("\n"));
        files
    }

    fn write(&self, name: &str, contents: impl AsRef<[u8]>) {
        fs::write(self.0.path().join(name), contents).unwrap();
    }

    fn read(&self, name: &str) -> String {
        fs::read_to_string(self.0.path().join(name)).unwrap()
    }

    fn run(&self, arguments: &str) -> Run {
        let mut command = Command::new(env!("CARGO_BIN_EXE_proofmark-ring"));
        let output = command.current_dir(&self.0).arg("ring").args(arguments.split(' ')).output().unwrap();
        let [out, err] = [output.stdout, output.stderr].map(|bytes| String::from_utf8(bytes).unwrap());
        Run { code: output.status.code().unwrap(), out, err }
    }

    fn json(&self, arguments: &str) -> Value {
        let Run { out, err, .. } = self.run(&format!("{arguments} --format json"));
        serde_json::from_str(&out).expect(&err)
    }
}

fn keys() -> Vec<String> {
    (0..200).map(|n| format!("key-{n}")).collect()
}

fn items(array: &Value) -> impl Iterator<Item = &Value> {
    array.as_array().unwrap().iter()
}

const LIST: &str = "a:1 1 x\nb:1 1 x\nc:1 2 y\n";
