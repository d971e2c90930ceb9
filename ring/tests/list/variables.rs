//! Lists in variables.

use super::{assert_refused, read, read_pool};

#[test]
fn spellings_of_an_assignment_give_the_same_members() {
    for text in [
        "CACHES=a:1,b:1:2",
        "export CACHES='a:1 b:1:2' # two",
        "DEBUG=true\r\nCACHE_SERVERS=\"a:1; b:1 weight=2\"\r\nPASSWORD=x",
        "cache.nodes = a:1,\\\n  b:1:2\ncache.ttl = 5",
        "CACHES=\"\na:1\nb:1 2\n\"\nTTL=5",
        "hosts = [\n  \"a:1\",\n  \"b:1:2\",\n]\nttl = 5",
        "CACHES=(a:1 b:1:2)",
        "session.save_path = \"tcp://me:p,w@a:1, tcp://b:1?weight=2\"",
    ] {
        assert_eq!(read(text), ("a:1 1, b:1 2".into(), vec![]), "{text}");
    }
    assert_eq!(read("HOSTS=[::1]:1,[::2]").0, "[::1]:1 1, [::2] 1");
}

#[test]
fn other_variables_with_addresses_are_reported_and_can_be_chosen() {
    let text = "DATABASE_URL=postgres://db:5432/shop\nCACHE_SERVERS=a:1\nHOME=/root\nQUEUE_NODES=x,y\nTTL=5";
    assert_eq!(read(text), ("a:1 1".into(), vec![1, 4]));
    assert_eq!(read_pool(text, "DATABASE_URL"), ("db:5432 1".into(), vec![]));
    assert_eq!(read_pool(text, "QUEUE_NODES").0, "x 1, y 1");
    assert_eq!(read("LISTEN=127.0.0.1:80\nTTL=5"), (String::new(), vec![1]));
}

#[test]
fn unclear_variables_are_refused() {
    assert_refused("A_SERVERS=a:1\nB_SERVERS=b:1", 2, "--pool: \"A_SERVERS\", \"B_SERVERS\"");
    assert_refused("SERVERS=a:1\nSERVERS=b:1", 2, "the same name");
    assert_refused("SERVERS=a:1,\\\n$MORE", 2, "fill in the variables");
    assert_refused("SERVERS=a:1,ssl", 1, "\"ssl\" is not a server address");
}
