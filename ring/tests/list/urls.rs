//! Lists of URLs, and their credentials.

use super::{assert_refused, read};
use crate::common::with_cases;
use proofmark_ring::list::parse;
use proptest::prelude::*;

#[test]
fn a_url_stands_for_its_host_and_port() {
    for text in [
        "redis://A:1/0\nrediss://me:p%40ss@[::1]:2/1?timeout=5 2 # large",
        "- \"redis://:p,a;#s@s/@a:1\"\n- tcp://[0::1]:2?persistent=1&weight=2",
        "http://a:1/, http://[::1]:2 weight=2",
        "mongodb://me:pw@a:1,[::1]:2/db,2",
        "host;weight\nredis://me:p,w@a:1;1\nredis://[::1]:2;2",
    ] {
        assert_eq!(read(text), ("a:1 1, [::1]:2 2".into(), vec![]), "{text}");
    }
    assert_eq!(read("https://wiki.example/caches\nredis://cache"), ("cache 1".into(), vec![1]));
}

#[test]
fn unclear_urls_are_refused() {
    for (text, cause) in [
        ("redis://a:1/0\nredis://a:1/1", "already in line 1"),
        ("redis://a:1\nredis://b:1,me:pw@c:1", "no clear host"),
        ("redis://a:1\nredis://b:1/?owner=me@c.example", "no clear host"),
        ("redis://a:1\nredis://${B}:1", "no clear host"),
        ("redis://a:1\nredis://b:1?weight=x", "invalid weight"),
        ("redis://a:1\nredis+sentinel://b:1/main", "finds servers"),
    ] {
        assert_refused(text, 2, cause);
    }
}

proptest! {
    #![proptest_config(with_cases(2000))]

    #[test]
    fn passwords_are_never_shown(
        password in "(1|[,;|#/?@:'\"=%]|zq){0,4}zq",
        url in prop::sample::select(&[
            "redis://me:PW@b:1/0", "redis://:PW@b:1 0", "redis://me:PW@b:x", "unix://me:PW@/b.sock",
        ][..]),
        place in prop::sample::select(&[
            "URL",
            "URL\nURL",
            "a:1\nURL",
            "a:1\nsee URL",
            "a:1 URL",
            "host,weight\nURL,1",
            "SERVERS=a:1,URL",
            "SERVERS=a:1\nDATABASE=URL",
            "pool:\n  servers:\n  - URL",
            "upstream a {\n server URL;\n}",
            "backend a\n server a a:1\n server b URL",
        ][..]),
    ) {
        let text = place.replace("URL", &url.replace("PW", &password));
        let result = format!("{:?}", parse(&text));
        prop_assert!(!result.contains("zq"), "{}: {}", text, result);
    }
}

#[test]
fn other_credentials_are_not_shown() {
    for text in [
        "a:1\nme:zq@b:1",
        "a:1\nredis://b:1?password=zq",
        "a:1\nDB_PASSWORD=zq",
        "a:1\nredis_auth: zq",
        "SERVERS=me:zq@a:1",
        "SERVERS=a:1,password=zq",
        "redis://b:1?password=x,zq",
    ] {
        let result = format!("{:?}", parse(text));
        assert!(!result.contains("zq"), "{text}: {result}");
    }
}
