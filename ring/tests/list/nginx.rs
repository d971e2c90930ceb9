//! Configurations of nginx.

use super::{assert_refused, read, read_pool};
use proofmark_ring::list::parse_pool;

#[test]
fn an_upstream_block_is_read() {
    let text = "upstream app {
        hash $request_uri consistent;
        server app1 weight=5;  server 10.0.0.2:8080 max_fails=3 fail_timeout=30s;#old
        server unix:/run/App.sock;
        server spare.example.com backup;
        server [::1]:8080 down;
    }
    server { listen 127.0.0.1:80; }";
    assert_eq!(read(text), ("app1 5, 10.0.0.2:8080 1, unix:/run/App.sock 1".into(), vec![5, 6]));
}

#[test]
fn the_layout_does_not_matter() {
    for text in [
        "http{upstream app{server a:1;server b:1 weight=2;}}",
        "upstream\napp\n{\nserver\na:1\n;\nserver b:1 # down;\nweight=2\n;\n}",
        "upstream 'app' { server \"a:1\"; 'server' b:1 \"weight=2\"; }",
        "UPSTREAM app {\r\n  least_conn\r\n  server a:1 // first\r\n  server b:1 weight=2\r\n}",
        "server a:1;\nkeepalive 8;\nserver b:1\n  weight=2;",
    ] {
        assert_eq!(read(text), ("a:1 1, b:1 2".into(), vec![]), "{text}");
    }
}

#[test]
fn nothing_outside_the_upstream_is_a_server() {
    for other in [
        "server { server_name a.example\n b.example; }",
        "geo $inside {\n 10.0.0.9 1;\n}",
        "types {\n application/vnd.ms-excel xls;\n}",
        "log_format main '}\nserver x:1; # upstream b {';",
        "location ~ \"^/a{2}\" { if ($a = \"\\\"}\") { return 301 //x.example/${a}#b; } }",
        "init_by_lua_block { t = {#a} -- it's }\n s = [=[ ]] } ]=] .. '}' --[[\n} ]] }",
        "server { listen {{ port }}; }",
        "include conf.d/*.conf;",
    ] {
        let text = format!("{other}\nupstream app {{ server a:1; }}\n{other}");
        assert_eq!(read(&text), ("a:1 1".into(), vec![]), "{text}");
    }
    assert_eq!(read("server {\n server_name a.example\n b.example;\n}"), (String::new(), vec![]));
    assert_eq!(read("server_name a.example\n b.example;").0, "");
}

#[test]
fn whatever_may_be_a_missing_server_is_reported() {
    let text = "Our servers
    upstream app {
        server a:1;
        include more.conf;
        state /var/lib/nginx/app.state;
        sever b:1;
        c:1;
    }
    server d:1;
    e:1";
    assert_eq!(read(text), ("a:1 1".into(), vec![1, 4, 5, 6, 7, 9, 10]));
    assert_eq!(read("http {\n include upstreams/*;\n}"), (String::new(), vec![2]));
}

#[test]
fn one_of_several_upstreams_is_chosen_by_name() {
    let text = "upstream a { server a:1; }\nupstream b { server $b; }\nstream { upstream c { server a:1 weight=3; } }";
    assert_refused(text, 2, "choose one with --pool: \"a\", \"b\", \"c\"");
    assert_eq!(read_pool(text, "c"), ("a:1 3".into(), vec![]));
    assert!(parse_pool(text, "d").unwrap_err().message.contains("no pool is named \"d\"; the pools are \"a\""));
    assert!(parse_pool(&text.repeat(2), "a").unwrap_err().message.contains("the same name"));
}

#[test]
fn malformed_files_are_refused() {
    for (text, line, cause) in [
        ("upstream a {\n server a:1;", 1, "block that starts here is not closed"),
        ("upstream a { server a:1; }\n server b:1; }", 2, "closes no block"),
        ("upstream a {\nupstream b {", 2, "inside another"),
        ("upstream a {\n server 'a:1;\n}", 2, "quote that starts here"),
        ("upstream a { server a:1 server b:1; }", 1, "unknown parameter \"server\""),
        ("upstream <%= name %> {\n server <%= host %>;\n}", 2, "template"),
        ("upstream a { server a:1;\n server ${HOST}:1; }", 2, "fill in the variables"),
        ("upstream a {\n{% if b %}\n server b:1;\n{% endif %}\n}", 2, "template"),
    ] {
        assert_refused(text, line, cause);
    }
}
