//! Requests at the edges of the API, which random ones do not reach.

use super::{Answer, Pair};
use crate::http::{Call, base64, mask, number, post};
use crate::servers::has_etcd;
use serde_json::{Value, json};

#[test]
fn borderline_requests_get_the_answers_of_etcd() {
    if !has_etcd() {
        return;
    }
    let mut pair = Pair::start(0);
    for (index, line) in REQUESTS.lines().enumerate() {
        let (path, body) = line.split_once(' ').unwrap_or((line, ""));
        pair.node = index % 3;
        pair.send(path, body);
    }
    limits(&mut pair);
    short_leases(&mut pair);
    descriptions(&mut pair);
    pair.finish();
}

fn limits(pair: &mut Pair) {
    let puts =
        |count| (0..count).map(|key| json!({ "request_put": { "key": base64([b'k', key]) } })).collect::<Value>();
    for count in [128, 129] {
        pair.send("kv/txn", &json!({ "success": puts(count) }).to_string());
        pair.send("kv/txn", &json!({ "compare": vec![json!({ "key": "YQ==" }); count.into()] }).to_string());
        pair.send("kv/txn", &json!({ "failure": [{ "request_txn": { "success": puts(count - 1) } }] }).to_string());
    }
    for bytes in [1_000_000, 1_600_000] {
        pair.send("kv/put", &json!({ "key": "YQ==", "value": base64(vec![b'x'; bytes]) }).to_string());
    }
    pair.send("kv/deleterange", r#"{"key":"YQ==","prev_kv":true}"#);
}

/// Compares the leases whose time the store chooses. They are revoked at once, since they could expire between two
/// answers that are compared.
fn short_leases(pair: &mut Pair) {
    let ports = [pair.etcd_port(), pair.our_port()];
    for ttl in [-1, 0, 1] {
        pair.send("lease/grant", &json!({ "ID": 3, "TTL": ttl }).to_string());
        for port in ports {
            post(port, "/v3/lease/revoke", &json!({ "ID": 3 }));
        }
    }
    let [expected, ours] = ports.map(|port| {
        let lock = post(port, "/v3/lock/lock", &json!({ "name": base64("job") })).unwrap();
        let lease = post(port, "/v3/kv/range", &json!({ "key": lock["key"] })).unwrap()["kvs"][0]["lease"].take();
        assert_eq!(lock["key"], base64(format!("job/{:x}", number(&lease))));
        let ttl = post(port, "/v3/lease/timetolive", &json!({ "ID": lease })).unwrap()["grantedTTL"].take();
        (ttl, post(port, "/v3/lease/revoke", &json!({ "ID": lease })).unwrap()["header"]["revision"].take())
    });
    assert_eq!(ours, expected);
    pair.send("kv/range", r#"{"key":"am9i","range_end":"am9j"}"#);
}

/// Compares the answers that describe the cluster. Their fields are the same, but few of their values.
fn descriptions(pair: &mut Pair) {
    let own = "etcdserver etcdcluster version leader raftIndex raftTerm raftAppliedIndex dbSize dbSizeInUse ID name \
               peerURLs clientURLs";
    pair.catch_up();
    for (method, path) in [
        ("GET", "/version"),
        ("GET", "/health"),
        ("POST", "/v3/maintenance/status"),
        ("POST", "/v3beta/cluster/member/list"),
        ("GET", "/v3/kv/range"),
        ("GET", "/nothing"),
    ] {
        let [expected, ours] = [pair.etcd_port(), pair.our_port()].map(|port| {
            let mut answer = Answer::of(Call::send(port, method, path, "").unwrap());
            mask(&mut answer.messages[0], &own.split(' ').collect::<Vec<_>>());
            if let Some(Value::Array(members)) = answer.messages[0].get_mut("members") {
                members.dedup();
            }
            answer
        });
        pair.compare(path, method, expected, ours);
    }
}

/// A path and a body on each line.
const REQUESTS: &str = r#"kv/range {"key":"AA==","range_end":"AA==","revision":1}
kv/put
kv/put null
kv/put []
kv/put {"key":""}
kv/put {"key":"YQ==","value":null,"lease":null,"prev_kv":null}
kv/put {"key":"YR==","value":"YWJj\r\nZGVm\n"}
kv/put {"key":[97],"value":[0,255],"prev_kv":true}
kv/put {"key":[256]}
kv/put {"key":"YQ"}
kv/put {"key":"_-8="}
kv/put {"key":"YQ==","value":"YQ==YQ=="}
kv/put {"key":"YQ==","value":"Y Q=="}
kv/put {"key":"YQ==","prev_kv":"true"}
kv/put {"key":"YQ==","prev_kv":1}
kv/put {"key":"YQ==","lease":""}
kv/put {"key":"YQ==","lease":"0x1"}
kv/put {"key":"YQ==","lease":"+1"}
kv/put {"key":"YQ==","lease":"01"}
kv/put {"key":"YQ==","lease":1.0}
kv/put {"key":"YQ==","lease":1e3}
kv/put {"key":"YQ==","lease":9223372036854775808}
kv/put {"key":"YQ==","lease":"-9223372036854775809"}
kv/put {"key":"YQ==",}
kv/put {'key':'YQ=='}
kv/put key=YQ%3D%3D
kv/put {"key":"eg==","ignore_value":true,"lease":404}
kv/put {"key":"eg==","ignore_lease":true}
kv/range {"key":"YQ==","range_end":"YQ=="}
kv/range {"range_end":"AA=="}
kv/range {"key":"YQ==","sort_order":"DOWN"}
kv/range {"key":"YQ==","sort_order":"2"}
kv/range {"key":"YQ==","revision":"9223372036854775807"}
kv/deleterange {"range_end":"AA=="}
kv/txn
kv/txn {"compare":null,"success":null}
kv/txn {"compare":[{}]}
kv/txn {"compare":[{"key":"YQ==","target":"MOD","version":0}]}
kv/txn {"success":[{"request_range":{"key":"YQ==","revision":1000}}]}
kv/txn {"success":[{}]}
kv/txn {"failure":[{"request_put":{}}]}
kv/txn {"success":[{"request_txn":{}}]}
kv/txn {"success":{"request_put":{"key":"YQ=="}}}
kv/txn {"compare":[{"key":"eg==","target":"VALUE","result":"NOT_EQUAL","value":"YQ=="}]}
kv/txn {"success":[{"request_put":{"key":"YQ=="}},{"request_put":{"key":"YQ=="}}]}
kv/txn {"success":[{"request_delete_range":{"key":"YQ=="}},{"request_put":{"key":"YQ=="}}]}
kv/txn {"failure":[{"request_put":{"key":"YQ==","lease":404}}]}
kv/txn {"success":[{"request_put":{"key":"Yg=="}},{"request_put":{"key":"YQ==","lease":404}}]}
lease/grant {"ID":1,"TTL":3600}
lease/grant {"ID":1,"TTL":7200}
lease/keepalive
lease/keepalive {"ID":404}{"ID":1} {"ID":"0"}
lease/timetolive
lease/revoke
lock/lock {"lease":1}
lock/lock {"name":"YQ==","lease":404}
lock/unlock
lock/unlock {"key":"eg=="}
lock/unlock {"key":"LzE="}
watch x
watch {"create_request":{"key":"?"}}
lease/keepalive x
kv/nothing {}"#;
