//! Random requests, in all the encodings that etcd accepts, and some that it refuses.

use crate::http::base64;
use fastrand::Rng;
use serde_json::{Map, Value, json};

pub(super) struct Generator {
    rng: Rng,
    /// The revision of the store, around which the numbers in requests are chosen.
    pub(super) revision: i64,
}

impl Generator {
    pub(super) fn new(seed: u64) -> Self {
        Self { rng: Rng::with_seed(seed), revision: 1 }
    }

    /// Returns the path and the body of a request that is answered at once.
    pub(super) fn request(&mut self) -> (&'static str, String) {
        let (path, mut body) = match self.below(100) {
            0..25 => ("kv/put", self.put(true)),
            25..48 => ("kv/range", self.range(true)),
            48..53 => ("kv/deleterange", self.delete()),
            53..68 => ("kv/txn", self.txn(0, false)),
            68..83 => ("kv/txn", self.txn(0, true)),
            _ => self.lease_request(),
        };
        if self.one_in(15) {
            let text = self.damage(&mut body);
            return (path, text);
        }
        (path, self.text(&body))
    }

    fn put(&mut self, may_ignore: bool) -> Value {
        let (ignore_value, ignore_lease) = (may_ignore && self.one_in(8), may_ignore && self.one_in(8));
        let value = if ignore_value && !self.one_in(8) { Value::Null } else { self.value() };
        let lease = if self.one_in(if ignore_lease { 8 } else { 4 }) { self.lease() } else { 0 };
        let fields = [
            ("key", self.key()),
            ("value", value),
            ("lease", self.integer(lease)),
            ("prev_kv", self.one_in(2).into()),
            ("ignore_value", ignore_value.into()),
            ("ignore_lease", ignore_lease.into()),
        ];
        self.message(fields)
    }

    fn range(&mut self, is_alone: bool) -> Value {
        let (order, target) = (self.below(3), self.below(5));
        let limit = if order == 0 && target != 0 { 0 } else { self.pick(&[0, 0, 0, 1, 2, 3, 5, -1, i64::MAX]) };
        let revisions: &[_] = if is_alone { &[self.revision, self.revision + 1, -1] } else { &[-1] };
        let revision = if self.one_in(12) { self.pick(revisions) } else { 0 };
        let fields = [
            ("key", self.key()),
            ("range_end", self.range_end(4)),
            ("limit", self.integer(limit)),
            ("revision", self.integer(revision)),
            ("sort_order", self.variant(order, &["NONE", "ASCEND", "DESCEND"])),
            ("sort_target", self.variant(target, &["KEY", "VERSION", "CREATE", "MOD", "VALUE"])),
            ("serializable", self.one_in(4).into()),
            ("keys_only", self.one_in(5).into()),
            ("count_only", self.one_in(8).into()),
            ("min_mod_revision", self.bound()),
            ("max_mod_revision", self.bound()),
            ("min_create_revision", self.bound()),
            ("max_create_revision", self.bound()),
        ];
        self.message(fields)
    }

    fn delete(&mut self) -> Value {
        let range_end = if self.one_in(2) { self.range_end(4) } else { Value::Null };
        let fields = [("key", self.key()), ("range_end", range_end), ("prev_kv", self.one_in(2).into())];
        self.message(fields)
    }

    /// Returns a transaction with either deletions or puts that keep a value or lease. etcd panics if such a put
    /// follows the deletion of its key.
    fn txn(&mut self, depth: usize, deletes: bool) -> Value {
        let compare = (0..self.pick(&[0, 1, 1, 1, 2, 3])).map(|_| self.compare()).collect();
        let [success, failure] = [(); 2].map(|()| (0..self.below(4)).map(|_| self.operation(depth, deletes)).collect());
        self.message([("compare", compare), ("success", success), ("failure", failure)])
    }

    fn operation(&mut self, depth: usize, deletes: bool) -> Value {
        let field = match self.below(10) {
            0..4 => ("request_put", self.put(!deletes)),
            4..6 if deletes => ("request_delete_range", self.delete()),
            6..8 if depth < 2 => ("request_txn", self.txn(depth + 1, deletes)),
            _ => ("request_range", self.range(false)),
        };
        self.message([field])
    }

    fn compare(&mut self) -> Value {
        let (result, target) = (self.below(4), self.below(5));
        let operand = match target {
            0 => self.pick(&[0, 0, 1, 2, 3, 5, -1]),
            4 => self.lease(),
            _ => self.recent_revision(),
        };
        let operand = if target == 3 { self.value() } else { self.integer(operand) };
        let fields = [
            ("key", self.key()),
            ("range_end", self.range_end(1)),
            ("result", self.variant(result, &["EQUAL", "GREATER", "LESS", "NOT_EQUAL"])),
            ("target", self.variant(target, &["VERSION", "CREATE", "MOD", "VALUE", "LEASE"])),
            (["version", "create_revision", "mod_revision", "value", "lease"][target], operand),
        ];
        self.message(fields)
    }

    fn lease_request(&mut self) -> (&'static str, Value) {
        let lease = self.lease();
        let id = ("ID", self.integer(lease));
        match self.below(10) {
            0..4 if lease != 0 => {
                // No lease expires during the test.
                let ttl = self.pick(&[3_600, 7_200, 86_400, 9_000_000_001]);
                let ttl = ("TTL", self.integer(ttl));
                ("lease/grant", self.message([id, ttl]))
            }
            0..5 => (self.pick(&["lease/revoke", "kv/lease/revoke"]), self.message([id])),
            5 => ("lease/keepalive", self.message([id])),
            6 => (self.pick(&["lease/leases", "kv/lease/leases"]), json!({})),
            _ => {
                let keys = ("keys", (!self.one_in(3)).into());
                (self.pick(&["lease/timetolive", "kv/lease/timetolive"]), self.message([id, keys]))
            }
        }
    }

    /// Returns one of few keys. With those of locks there are at most 12, for which Go's sort is stable.
    pub(super) fn key(&mut self) -> Value {
        let keys: [&[u8]; 10] =
            [b"\0", b"a", b"a\0", b"a/b", b"ab", b"b", b"b\xff", "ü".as_bytes(), b"\xff", b"\xff\xff"];
        if self.one_in(150) { Value::Null } else { base64(self.pick(&keys)) }
    }

    /// Returns the end of a range, with odds of `odds` to 2 against a single key.
    pub(super) fn range_end(&mut self, odds: usize) -> Value {
        match self.below(odds + 2) {
            0 | 1 => Value::Null,
            _ if self.one_in(2) => base64([0]),
            _ => self.key(),
        }
    }

    fn value(&mut self) -> Value {
        let values: [&[u8]; 7] = [b"", b"\0", b"1", b"10", b"2", b"\xfb\xff\xfe", &[b'x'; 100]];
        base64(self.pick(&values))
    }

    pub(super) fn lease(&mut self) -> i64 {
        self.pick(&[0, 1, 1, 255, 255, -7, i64::MAX, i64::MIN])
    }

    fn recent_revision(&mut self) -> i64 {
        if self.one_in(5) { self.pick(&[0, 0, 0, -1, i64::MAX]) } else { self.revision - self.rng.i64(-1..15) }
    }

    fn bound(&mut self) -> Value {
        let bound = if self.one_in(8) { self.recent_revision() } else { 0 };
        self.integer(bound)
    }

    pub(super) fn integer(&mut self, number: i64) -> Value {
        if self.one_in(2) { number.into() } else { number.to_string().into() }
    }

    pub(super) fn variant(&mut self, index: usize, names: &[&str]) -> Value {
        if self.one_in(2) { index.into() } else { names[index].into() }
    }

    /// Returns an object with names in either style. It omits most fields that have their default value.
    pub(super) fn message<const N: usize>(&mut self, fields: [(&str, Value); N]) -> Value {
        let defaults = [Value::Null, json!(false), json!(0), json!("0"), json!(""), json!([])];
        let mut object = Map::new();
        for (name, value) in fields {
            if !defaults.contains(&value) || self.one_in(6) {
                object.insert(if self.one_in(4) { camel_case(name) } else { name.to_owned() }, value);
            }
        }
        object.into()
    }

    fn text(&mut self, body: &Value) -> String {
        match self.below(12) {
            0 => format!("\t{body:#}\n").replace('\n', "\r\n"),
            1 => body.to_string().replace('/', "\\/").replace('=', "\\u003d").replace('y', "\\u0079"),
            _ => body.to_string(),
        }
    }

    /// Returns a request that is cut off, or in which one value is wrong for any field.
    fn damage(&mut self, body: &mut Value) -> String {
        if self.one_in(3) {
            let text = body.to_string();
            return text[..self.rng.usize(1..text.len())].to_owned();
        }
        self.replace_leaf(body);
        body.to_string()
    }

    fn replace_leaf(&mut self, part: &mut Value) {
        let child = match part {
            Value::Object(fields) => self.rng.choice(fields.values_mut()),
            Value::Array(items) => self.rng.choice(items),
            _ => None,
        };
        match child {
            Some(child) => self.replace_leaf(child),
            None => *part = self.pick(&[json!("?"), json!("YQ==="), json!(1.5), json!(u64::MAX), json!([[]])]),
        }
    }

    pub(super) fn pick<T: Clone>(&mut self, items: &[T]) -> T {
        items[self.below(items.len())].clone()
    }

    pub(super) fn below(&mut self, end: usize) -> usize {
        self.rng.usize(..end)
    }

    pub(super) fn one_in(&mut self, cases: usize) -> bool {
        self.below(cases) == 0
    }
}

fn camel_case(name: &str) -> String {
    let mut words = name.split('_');
    let first = words.next().unwrap().to_owned();
    words.fold(first, |name, word| name + &word[..1].to_uppercase() + &word[1..])
}
