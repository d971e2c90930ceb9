use super::*;
use crate::Failure;
use proptest::prelude::*;

/// Returns the settings as sorted flags, or the error. The file is `HERE/node.toml`.
fn collect(line: &str, variables: &str, file: impl AsRef<[u8]>) -> std::result::Result<String, String> {
    let directory = tempfile::tempdir().unwrap();
    std::fs::write(directory.path().join("node.toml"), file).unwrap();
    let here = directory.path().to_str().unwrap();
    let expand = |word: &str| OsString::from(word.replace("HERE", here));
    let arguments: Vec<_> = ["serve"].into_iter().chain(line.split_whitespace()).map(expand).collect();
    let pairs = variables.split(' ').filter_map(|pair| pair.split_once('='));
    let environment = pairs.map(|(name, value)| (format!("PROOFMARK_{name}").into(), expand(value))).collect();
    let settings = Settings::collect(&arguments, &environment);
    let mut flags = settings.map_err(|Failure(_, message)| message.replace(here, "HERE"))?.flags_except(&[]);
    flags.sort();
    Ok(flags.join(" ".as_ref()).to_str().unwrap().replace(here, "HERE"))
}

fn file(contents: impl AsRef<[u8]>) -> std::result::Result<String, String> {
    collect("--config HERE/node.toml", "", contents)
}

#[track_caller]
fn assert_refused(result: std::result::Result<String, String>, parts: &[&str]) {
    let error = result.unwrap_err();
    assert!(parts.iter().all(|part| error.contains(part)) && !error.starts_with("error"), "{parts:?}: {error}");
}

#[test]
fn a_flag_beats_the_environment_which_beats_the_file() {
    let file = "quota = '1MB'\nhistory = '1MB'\nlog-level = 'warn'";
    let flags = collect("--quota 3MB", "QUOTA=2MB HISTORY=2MB\r LOG_LEVEL= CONFIG=HERE/node.toml", file);
    assert_eq!(flags.unwrap(), "--history=2MB --log-level=warn --quota=3MB");
    assert_eq!(collect("--config HERE/node.toml", "CONFIG=HERE/missing", "id = 1").unwrap(), "--id=1");
}

#[test]
fn a_setting_gives_way_to_one_of_higher_precedence_that_excludes_it() {
    let node = "id = 1\npeers = '1=a:1'\nquota = '1MB'";
    assert_eq!(
        collect("--cluster 3", "LISTEN=127.0.0.1:1 CONFIG=HERE/node.toml", node).unwrap(),
        "--cluster=3 --quota=1MB"
    );
    assert_eq!(collect("--id 1", "CLUSTER=3 PORT=8000", "").unwrap(), "--id=1");
    assert_refused(collect("", "CLUSTER=3 ID=1", ""), &["PROOFMARK_ID cannot be used with PROOFMARK_CLUSTER"]);
    assert_refused(file("cluster = 3\nid = 1"), &["`id` in HERE/node.toml cannot be used with `cluster` in"]);
}

#[test]
fn variables_of_clients_and_of_kubernetes_are_not_settings() {
    let variables = "ENDPOINTS=a:1 CLIENT_CERT=a CLIENT_KEY=b CLIENT_CACERT=c LOCK=a PORT=tcp://a:1 SUPERVISED=true";
    assert_eq!(collect("--cluster 3", variables, "").unwrap(), "--cluster=3");
}

#[test]
fn init_is_no_setting() {
    assert_eq!(collect("--init --id 1", "", "").unwrap(), "--id=1");
    assert_refused(collect("--id 1", "INIT=true", ""), &["PROOFMARK_INIT", "--init once on the command line"]);
    assert_refused(file("init = true"), &["HERE/node.toml:1:", "--init once on the command line"]);
}

#[test]
fn the_statement_about_a_copy_is_no_setting() {
    let advice = "--copy-is-current once on the command line";
    assert_refused(collect("--id 1", "COPY_IS_CURRENT=true", ""), &["PROOFMARK_COPY_IS_CURRENT", advice]);
    assert_refused(file("copy-is-current = true"), &["HERE/node.toml:1:", advice]);
}

#[test]
fn a_setting_of_security_is_never_ignored() {
    for name in ["CACERT", "CERT", "KEY", "ROLES", "LISTEN", "INSECURE", "CONFIG", "DATA_DIR", "RESTORE"] {
        assert_refused(collect("--id 1", &format!("{name}=\r"), ""), &[name, "is empty"]);
        assert_refused(collect("--id 1", &format!("{name}X=a"), ""), &[&format!("rename it to PROOFMARK_{name},")]);
    }
    for name in ["ROLES_FILE", "TLS_CERT", "private_key"] {
        assert_refused(collect("--id 1", &format!("{name}=a"), ""), &[name, "PROOFMARK_ROLES"]);
    }
    assert_refused(file("roles = ''"), &["`roles`", "empty"]);
    assert_refused(collect("--cluster 3", "CONFIG=HERE/node.toml", "roles = 'a'"), &["`roles` in", "--cluster"]);
    assert_eq!(collect("--id 1", "TLS_SERVICE_HOST=a TLS_PORT=tcp://a:1 HISTROY=1MB", "").unwrap(), "--id=1");
}

#[test]
fn the_allowed_hosts_are_a_list() {
    assert_eq!(file("http-hosts = ['etcd', 'etcd.default']").unwrap(), "--http-hosts=etcd,etcd.default");
    assert_refused(collect("", "HTTP_HOSTS=*", ""), &["PROOFMARK_HTTP_HOSTS", "list each name in full"]);
}

#[test]
fn a_flag_without_a_value_is_true_or_false() {
    assert_eq!(file("http-insecure = true").unwrap(), "--http-insecure");
    assert_eq!(collect("--config HERE/node.toml", "HTTP_INSECURE=FALSE", "http-insecure = true").unwrap(), "");
    assert_eq!(collect("--http-insecure", "HTTP_INSECURE=0", "").unwrap(), "--http-insecure");
    assert_refused(collect("", "HTTP_INSECURE=maybe", ""), &["PROOFMARK_HTTP_INSECURE", "true or false"]);
}

#[test]
fn peers_are_a_text_a_list_or_a_table() {
    for peers in ["peers = '1=a:1,2=b:2'", "peers = ['1=a:1', '2=b:2']", "[peers]\n1 = 'a:1'\n2 = 'b:2'"] {
        assert_eq!(file(peers).unwrap(), "--peers=1=a:1,2=b:2");
    }
}

#[test]
fn relative_paths_start_at_the_file() {
    let flags = file("data-dir = '.'\nkey = 'tls/-key'\ncert = '/cert'").unwrap();
    assert_eq!(flags, "--cert=/cert --data-dir=HERE --key=HERE/tls/-key");
    assert!(resolve(Path::new("data"), Path::new("/dev/stdin")).unwrap_err().contains("absolute path"));
}

#[test]
fn files_of_other_editors_give_the_same_settings() {
    let text = "\u{feff}# Gr\u{f6}\u{df}e\r\nquota = 1_000_000\r\ndata-dir = \"/\u{e9}\"\r\n";
    let utf16 = |order: fn(u16) -> [u8; 2]| text.encode_utf16().flat_map(order).collect::<Vec<_>>();
    for bytes in [Vec::from(text), text.replace('\n', "").into(), utf16(u16::to_le_bytes), utf16(u16::to_be_bytes)] {
        assert_eq!(file(bytes).unwrap(), "--data-dir=/\u{e9} --quota=1000000");
    }
    assert_refused(file(b"data-dir = '/\xe9'"), &["HERE/node.toml", "UTF-8"]);
}

#[test]
fn errors_name_the_file_the_key_and_a_remedy() {
    for (line, parts) in [
        ("qouta = '1MB'", ["`qouta`", "did you mean `quota`?"]),
        ("DATA_DIR = 'a'", ["`DATA_DIR`", "did you mean `data-dir`?"]),
        ("[serve]", ["`serve`", "available: "]),
        ("config = 'other.toml'", ["`config`", "available: "]),
        ("supervised = true", ["`supervised`", "available: "]),
        ("quota = 512", ["`quota`", "such as 512MiB"]),
        ("quota = 64MiB", ["not TOML", "with quotes"]),
        ("quota = 1.5", ["`quota`", "in quotes"]),
        ("id = 2", ["not TOML", "duplicate key"]),
        ("protocol = 'paxs'", ["`protocol`", "did you mean `paxos`?"]),
        ("peers = ['a:1']", ["`peers`", "ID=HOST:PORT"]),
        ("data-dir = ['a', 'b']", ["`data-dir`", "type array"]),
        ("data-dir = ''", ["`data-dir`", "empty"]),
        ("data-dir = '~/data'", ["`data-dir`", "whole path"]),
    ] {
        assert_refused(file(format!("id = 1\n{line}\n")), &[parts[0], parts[1], "HERE/node.toml:2:"]);
    }
    assert_refused(file("\n".repeat(FILE_BYTES + 1)), &["HERE/node.toml", "at most 64 KiB"]);
    assert_refused(collect("--config HERE/missing", "", ""), &["cannot read HERE/missing"]);
    assert_refused(collect("", "ELECTION_TIMEOUT=1M", ""), &["'1M' for PROOFMARK_ELECTION_TIMEOUT", "months"]);
}

#[test]
fn the_example_for_systemd_is_valid() {
    let flags = file(include_str!("../../../systemd/proofmark-kv.toml")).unwrap();
    definition().try_get_matches_from(["serve"].into_iter().chain(flags.split(' '))).unwrap();
}

proptest! {
    #[test]
    fn any_file_gives_settings_or_an_error_that_names_it(
        text in r#"((id|peers|data-dir|quota|\[peers\]|1|é)( = |\.)?(['"]?(1=a:1|-|é|64MB|\\u0000|0x1|9{40})['"]?|[\[\]{},]|true){0,3}\n?){0,4}"#
    ) {
        if let Err(wrong) = parse_file(Path::new("node.toml"), &text) {
            prop_assert!(wrong.show("node.toml", &text).to_string().contains("node.toml:"));
        }
    }
}
