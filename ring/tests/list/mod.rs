//! Server lists in each format, with mistakes, and at random.

mod generated;
mod haproxy;
mod inferred;
mod nginx;
mod twemproxy;
mod urls;
mod variables;

use crate::common::{members, with_cases};
use proofmark_ring::list::{MAX_IGNORED, MAX_LEN, ServerList, parse, parse_pool};
use proofmark_ring::{Member, Ring};
use proptest::prelude::*;
use std::collections::BTreeSet;

#[test]
fn the_mark_of_a_concatenated_file_does_not_hide_a_server() {
    let error = parse("\u{feff}a.net:1\r\n\u{feff}b.net:1\r\n").unwrap_err();
    assert_eq!(error.to_string(), "line 2: a byte-order mark follows the start of the file; remove it");
}

#[test]
fn spellings_of_one_list_give_the_same_members() {
    for text in [
        "a.net:1 2 x\n10.0.0.1:2 1 y",
        "\u{feff}# servers\r\n\r\n A.NET:01\t2\tX  // large\r\n10.0.0.1:2\u{a0}1 y #small\r\n",
        "a.net:1;2;x\r;;\r10.0.0.1:2|1|y",
        "a.net:1 zone=x Weight=2\n10.0.0.1:2 domain=\"y\"",
        "\"a.net\",\"1\",\"2.0\",\"x\"\n10.0.0.1,2,1,y",
        "host,port,weight,zone\na.net,1,2,x\n,,,\n10.0.0.1,2,,y",
        ";Failure Domain;WEIGHT;Server\n;x;2,00;a.net:1\n;y;1;10.0.0.1:2;",
        "name  weight  rack\na.net:1 2 x\nname  weight  rack\n10.0.0.1:2 1 y",
        "Server\na.net:1 2 x\n10.0.0.1:2 1 y",
        "Server;;\na.net:1;2;x\n10.0.0.1:2;1;y",
        ",host,port,weight,zone\n0,a.net,1.0,2.0,x\n1,10.0.0.1,2.0,1.0,y",
    ] {
        assert_eq!(read(text), ("a.net:1 2 x, 10.0.0.1:2 1 y".into(), vec![]), "{text}");
    }
}

#[test]
fn addresses_get_one_spelling() {
    let text = "[2001:DB8:0::1]:80\n[::1]\n[fe80::1%eth0]:80 2\nCache.Example.com\nlocalhost weight=3\n/tmp/A.sock 4";
    let members = "[2001:db8::1]:80 1, [::1] 1, [fe80::1%eth0]:80 2, cache.example.com 1, localhost 3, /tmp/A.sock 4";
    assert_eq!(read(text), (members.into(), vec![]));
    assert_eq!(read("ip,port\n2001:db8::1,80").0, "[2001:db8::1]:80 1");
    assert_eq!(read("a:1, b:2:3;[::1]:4").0, "a:1 1, b:2 3, [::1]:4 1");
    assert_eq!(read("name\nalpha\nbeta").0, "alpha 1, beta 1");
}

#[test]
fn a_table_with_several_columns_for_one_purpose_uses_the_most_exact() {
    assert_eq!(read("Hostname,IP Address,Zone\na,10.0.0.1,x"), ("10.0.0.1 1 x".into(), vec![1]));
    assert_eq!(read("server,host,Availability Zone,rack\nfirst,a:1,x,y"), ("a:1 1 y".into(), vec![1, 1]));
    assert_eq!(read("host,ip\na,10.0.0.1\nb,"), ("10.0.0.1 1".into(), vec![1, 3]));
}

#[test]
fn addresses_without_ports_share_a_line_only_if_they_cannot_describe_one_server() {
    assert_eq!(read("# caches\n10.0.0.1, [::1];10.0.0.3").0, "10.0.0.1 1, [::1] 1, 10.0.0.3 1");
    assert_eq!(read("a.example b.example").0, "a.example 1, b.example 1");
    for text in ["10.0.0.1 a.example", "10.0.0.1,192.0.2.1\n10.0.0.2,192.0.2.2", "10.0.0.1,10.0.0.2:80"] {
        assert_refused(text, 1, "give each a port");
    }
}

#[test]
fn titles_do_not_turn_a_plain_list_into_another_format() {
    for title in
        ["Servers:", "upstream servers", "backend servers", "server list 2024", "ttl=5", "https://wiki.example"]
    {
        assert_eq!(read(&format!("{title}\na:1 2\nb:1")), ("a:1 2, b:1 1".into(), vec![1]), "{title}");
    }
    assert_eq!(read("server a:1 weight=2\nb:1\nserver c:1 down"), ("a:1 2, b:1 1".into(), vec![3]));
    assert_eq!(read("servers:\n- [::1]:1:2\n- b:1"), ("[::1]:1 2, b:1 1".into(), vec![1]));
    assert_eq!(read("Server list\nserver a:1;"), ("a:1 1".into(), vec![1]));
    assert_eq!(read("Backend caches\nserver weight note\na:1 2 old"), ("a:1 2 old".into(), vec![1, 2]));
    assert_eq!(read("Backend caches\nServer list for Paris\n10.0.0.1"), ("10.0.0.1 1".into(), vec![1, 2]));
    for rest in ["- b:1\n- c:1", "  b:1\n  c:1"] {
        let text = format!("Servers:\n- a:1\nMore servers:\n{rest}");
        assert_eq!(read(&text), ("a:1 1, b:1 1, c:1 1".into(), vec![1, 3]), "{text}");
    }
    assert_eq!(read("Servers:\n- a:1\nSpares:\n  b:1\n  c:1"), ("a:1 1".into(), vec![3]));
    assert_eq!(read("Servers:\n--------\na:1"), ("a:1 1".into(), vec![1, 2]));
    assert_eq!(read("Servers:\n[::1]:1"), ("[::1]:1 1".into(), vec![1]));
    assert_eq!(read("pool:\n listen: {{ ip }}:1\n servers:\n - a:1:2"), ("a:1 2".into(), vec![1, 2, 3]));
    assert_eq!(read("sep=,\nweight,host\n2,a"), ("a 2".into(), vec![1]));
    assert_eq!(read_pool("a:1", "any"), read("a:1"));
}

#[test]
fn other_lines_are_reported() {
    for line in ["Servers", "Server list", "Server list;;", "2024-01-31 12:30", "31.01.2024", "---", "b:1 0", "b 2"] {
        assert_eq!(read(&format!("{line}\na:1 2")), ("a:1 2".into(), vec![1]), "{line}");
    }
    assert_eq!(read("\"server one b:1\"\na:1"), ("a:1 1".into(), vec![1]));
    assert_eq!(read("host,memory\na:1,512\nTotal,512\nEnd"), ("a:1 1".into(), vec![1, 3, 4]));
    assert_eq!(read("host weight failure domain\na:1 2 x"), ("a:1 2 x".into(), vec![1]));
    assert_eq!(parse("name,host\nx,a:1").unwrap().ignored[0].text, "name");
}

#[test]
fn mistakes_are_errors_that_name_the_line_and_the_cause() {
    for (text, cause) in [
        ("a:1 two", "the weight \"two\""),
        ("a:1;#N/A;x", "the weight \"#N/A\""),
        ("a:1,#2,x", "the weight \"#2\""),
        ("a:1 -1", "the weight \"-1\""),
        ("a:1 1.5", "the weight \"1.5\""),
        ("a:1 1.000", "the weight \"1.000\""),
        ("a:1 1,000", "unexpected field \"000\""),
        ("a:1 4294967296", "the weight"),
        ("a:1 2 weight=3", "two weights"),
        ("a:1 2 x y", "unexpected field \"y\""),
        ("a:1 wieght=2", "unknown setting \"wieght\""),
        ("a:65536", "the port \"65536\""),
        ("a:80x", "the port \"80x\""),
        ("10.0.0.1,11211", "a port or a weight"),
        ("2001:db8::1:80", "in brackets"),
        ("server a:1 weight 2;", "unknown parameter \"weight\""),
        ("a:1\nA:01", "already in line 2"),
        ("address,ip", "the column \"ip\" repeats"),
        ("host,port\na:1,2", "two ports"),
        ("host,weight\na:1,2,5", "more fields"),
        ("a:1 \u{1b}[2J", "\"\\u{1b}[2J\""),
    ] {
        let error = parse(&format!("# title\n{text}")).expect_err(text);
        assert_eq!(error.line, 1 + text.lines().count(), "{text}");
        assert!(error.message.contains(cause), "{text}: {error}");
    }
}

#[test]
fn limits_are_enforced() {
    let message = |text: String| parse(&text).unwrap_err().message;
    assert!(message(" ".repeat(MAX_LEN + 1)).contains("16 MiB"));
    assert!(message("word\n".repeat(MAX_IGNORED + 1)).contains("more than 1000 lines"));
    assert!(message(format!("{}:1", "a".repeat(511))).contains("513 bytes"));
    assert!(message(format!("upstream a {{{}}}", ";".repeat(1_000_000))).contains("more than 1000000 parts"));
    assert!(
        message((0..=Ring::MAX_MEMBERS).map(|n| format!("h{n}:1")).collect::<Vec<_>>().join("\n")).contains("65536")
    );
}

proptest! {
    #![proptest_config(with_cases(3000))]

    #[test]
    fn written_lists_are_read_back(
        members in members(),
        separator in prop::sample::select(&[" ", "\t", ",", ", ", ";", " | "][..]),
        newline in prop::sample::select(&["\n", "\r\n", "\r", "\n\n", " # note\n"][..]),
        (header, upper_case) in any::<(bool, bool)>(),
    ) {
        let row = |member: &Member| {
            [member.name(), &member.weight().to_string(), member.domain().unwrap_or("")].join(separator)
        };
        let header = header.then(|| ["address", "weight", "domain"].join(separator));
        let text = header.into_iter().chain(members.iter().map(row)).collect::<Vec<_>>().join(newline);
        let list = parse(&if upper_case { text.to_uppercase() } else { text })?;
        prop_assert_eq!((list.members, list.ignored), (members, vec![]));
    }

    #[test]
    fn no_address_is_dropped_silently(lines in prop::collection::vec((fragments(), fragments()), 1..4)) {
        // The address in each line has the line's number as its host.
        let line = |(n, (before, after)): (usize, &(String, String))| format!("{before} host{n}:80 {after}");
        let text = (1..).zip(&lines).map(line).collect::<Vec<_>>().join("\n");
        match parse(&text) {
            Err(error) => prop_assert!((1..=lines.len()).contains(&error.line)),
            Ok(list) => {
                let reported: BTreeSet<_> = list.ignored.iter().map(|ignored| ignored.line).collect();
                prop_assert!(list.members.len() + reported.len() >= lines.len(), "{:?}", list);
                prop_assert!(list.members.is_empty() || Ring::with_virtual_nodes(list.members, 1).is_ok());
            }
        }
    }

    #[test]
    fn any_text_gives_valid_members_or_a_printable_error(
        parts in prop::collection::vec(prop_oneof![fragments(), "[\n\r#/\"]", "(?s)."], 0..12),
    ) {
        match parse(&parts.concat()) {
            Err(error) => prop_assert!(!error.message.contains(char::is_control)),
            Ok(list) => {
                let members: Vec<_> = list.members.into_iter().filter(|member| member.weight() < 1000).collect();
                prop_assert!(members.is_empty() || Ring::with_virtual_nodes(members, 1).is_ok());
            }
        }
    }
}

/// Generates a few pieces of the formats, without comments or line breaks.
fn fragments() -> impl Strategy<Value = String> {
    const PIECES: &[&str] = &[
        " ",
        " ",
        "\t",
        ",",
        ";",
        "|",
        ":",
        "\"",
        "{",
        "}",
        "[",
        "]",
        "-",
        "=",
        "0",
        "2",
        "é",
        "a.b",
        "c:1",
        "::1",
        "/s",
        "unix:",
        "server ",
        "upstream ",
        "servers:",
        "host",
        "port",
        "weight",
        "zone",
        "weight=2",
        "down",
    ];
    prop::collection::vec(prop::sample::select(PIECES), 0..4).prop_map(|pieces| pieces.concat())
}

/// Returns the members as text, and the numbers of the ignored lines.
fn read(text: &str) -> (String, Vec<usize>) {
    summary(&parse(text).unwrap_or_else(|error| panic!("{text}: {error}")))
}

fn read_pool(text: &str, pool: &str) -> (String, Vec<usize>) {
    summary(&parse_pool(text, pool).unwrap_or_else(|error| panic!("{text}: {error}")))
}

#[track_caller]
fn assert_refused(text: &str, line: usize, cause: &str) {
    let error = parse(text).expect_err(text);
    assert!(error.line == line && error.message.contains(cause), "{text}: {error}");
}

fn summary(list: &ServerList) -> (String, Vec<usize>) {
    let show = |member: &Member| format!("{} {} {}", member.name(), member.weight(), member.domain().unwrap_or(""));
    let members: Vec<_> = list.members.iter().map(|member| show(member).trim_end().to_owned()).collect();
    (members.join(", "), list.ignored.iter().map(|ignored| ignored.line).collect())
}
