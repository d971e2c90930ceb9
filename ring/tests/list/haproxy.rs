//! Configurations of `HAProxy`.

use super::{assert_refused, read, read_pool};

#[test]
fn only_backends_and_listen_sections_have_servers() {
    let text = "global
        log 127.0.0.1:514 local0
    peers mesh
        server other 10.0.1.1:1024
    listen stats
        bind 127.0.0.1:8404
    listen cache
        bind 127.0.0.1:80
        acl inside src 10.0.0.0/8
        http-request deny if !{ src 10.0.0.9 }
        server a 10.0.0.1:80 check#weight 9
        # server old 10.0.0.9:80
        server 'b b' \"10.0.0.2:80\" cookie backup weight 2 track weight
    ring logs
        server syslog 10.0.1.2:514";
    assert_eq!(read(text), ("10.0.0.1:80 1, 10.0.0.2:80 2".into(), vec![]));
    assert_eq!(read("server a a:1 weight 3"), ("a:1 3".into(), vec![]));
}

#[test]
fn addresses_are_spelled_as_in_other_lists() {
    let hosts = ["web", "B.example:", "ipv4@c:1", "2001:DB8::1:80", "mptcp6@[::1]:80", "unix@/a.sock", "/b.sock"];
    let text = format!("backend b\n{}", hosts.map(|host| format!("server s {host}")).join("\n"));
    assert_eq!(read(&text).0, "web 1, b.example 1, c:1 1, [2001:db8::1]:80 1, [::1]:80 1, unix:/a.sock 1, /b.sock 1");
}

#[test]
fn default_server_applies_to_the_servers_after_it() {
    let text = "defaults
        default-server weight 5
    backend cache
        server a a:1
        default-server inter 2s
        default-server weight 7 backup
        server b b:1
        server c c:1 no-backup
        default-server no-backup disabled
        server d d:1
        server e e:1 enabled weight 1 weight 2
        server f f:1 enabled weight 0";
    assert_eq!(read(text), ("a:1 5, c:1 7, e:1 2".into(), vec![7, 10, 12]));
}

#[test]
fn a_section_inherits_from_the_latest_or_the_named_defaults() {
    let text = "defaults heavy\n default-server weight 9
    defaults off from heavy\n disabled
    backend first\n server a a:1
    backend second\n enabled\n server a a:1\n default-server weight 3
    defaults
    backend third\n server a a:1
    backend fourth from heavy\n server a a:1";
    assert_refused(text, 7, "--pool: \"first\", \"second\", \"third\", \"fourth\"");
    assert_eq!(read_pool(text, "first"), (String::new(), vec![6]));
    assert_eq!(["second", "third", "fourth"].map(|pool| read_pool(text, pool).0), ["a:1 9", "a:1 1", "a:1 9"]);
}

#[test]
fn misspellings_are_reported() {
    let text = "defaults\n default-server wieght 2\nbackend b\n server a a:1 weight=2\n sever b b:1\n c:1";
    assert_eq!(read(text), ("a:1 1".into(), vec![2, 4, 5, 6]));
    assert_refused("backend a\n server a a:1\nfrontend f\nbakend b\n server b b:1", 3, "a second pool");
}

#[test]
fn servers_that_the_file_does_not_determine_are_refused() {
    for (lines, line, cause) in [
        ("server-template s 3 cache.example:1", 3, "from DNS"),
        (".if defined(B)\nserver b b:1\n.endif", 4, "depend on an .if"),
        (".if defined(B)\ndefault-server weight 2\n.endif", 4, "depend on an .if"),
        ("server b \"${B}:1\"", 3, "fill in the variables"),
        ("server b b:1 weight \"$W\"", 3, "the weight \"$W\""),
        ("server b b:1 weight 257", 3, "from 0 to 256"),
        ("server b b:1 from a", 3, "named server settings"),
        ("server b 0.0.0.0:1", 3, "not a server address"),
        ("server b b:+1", 3, "not a server address"),
        ("server b", 3, "no address"),
    ] {
        let text = format!("backend b\nserver a a:1\n{lines}");
        assert_refused(&text, line, cause);
        assert_eq!(read_pool(&format!("{text}\nbackend other\nserver c c:1"), "other").0, "c:1 1");
    }
    assert_refused("backend b from elsewhere\nserver a a:1", 1, "no defaults section \"elsewhere\"");
    assert_eq!(read("backend b\n.if defined(LOG)\nlog global\n.endif\nserver a a:1").0, "a:1 1");
}
