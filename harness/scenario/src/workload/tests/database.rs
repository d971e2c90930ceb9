//! A correct system in memory, which can serve every workload.

use crate::Request;
use crate::workload::integer;
use proofmark_history::Value;
use std::collections::BTreeMap;

/// A list of the updates of each key.
#[derive(Clone)]
pub(super) struct Database {
    workload: &'static str,
    pub(super) allows_overdrafts: bool,
    pub(super) accounts: i64,
    lists: BTreeMap<Value, Vec<Value>>,
    /// The next offset of each key of each consumer.
    positions: BTreeMap<usize, BTreeMap<Value, usize>>,
}

impl Database {
    pub(super) fn new(workload: &'static str) -> Self {
        Self { workload, allows_overdrafts: false, accounts: 5, lists: BTreeMap::new(), positions: BTreeMap::new() }
    }

    /// Returns the result of a client's request, or `None` if it fails.
    pub(super) fn execute(&mut self, client: usize, Request { function, key, value }: &Request) -> Option<Value> {
        if self.workload == "kafka" {
            return Some(self.execute_on_logs(client, function, value));
        }
        if let Some(steps) = value.as_mixed_list() {
            let steps = steps.iter().filter_map(Value::as_tuple).map(|[function, key, value]| {
                let request = Request::new(if value.is_nil() { "read" } else { "write" }, key.clone(), value);
                Value::list([function, key, self.execute(client, &request).into()])
            });
            return Some(Value::list(steps));
        }
        let list = self.lists.entry(key.clone()).or_default();
        let length = integer(list.len() as u64);
        let field = |transfer: &Value, name| transfer.get(name).and_then(Value::as_int).unwrap();
        let balance = |list: &[Value], account| {
            let sum = |side| list.iter().filter(|it| field(it, side) == account).map(|it| field(it, "amount")).sum();
            let (received, sent): (i64, i64) = (sum("to"), sum("from"));
            20 + received - sent
        };
        match (*function, self.workload) {
            ("read", "set" | "broadcast" | "list-append") => return Some(Value::list(list.clone())),
            ("drain", _) => return Some(Value::list(std::mem::take(list))),
            ("read", "counter") => return Some(list.iter().filter_map(Value::as_int).sum::<i64>().into()),
            ("read", "bank") => {
                return Some(Value::map((0..self.accounts).map(|account| (account, balance(list, account)))));
            }
            ("read", _) => return Some(list.last().cloned().into()),
            ("get", _) => return Some(list.iter().filter_map(Value::as_text).collect::<String>().as_str().into()),
            ("dequeue", _) => return Some((!list.is_empty()).then(|| list.remove(0)).into()),
            ("acquire", _) if list.last().is_some_and(|holder| !holder.is_nil()) => return None,
            ("generate" | "acquire", _) => {
                list.push(value.clone());
                return Some(length.into());
            }
            // A client believes in its lock until it releases it.
            ("hold", _) => {}
            ("release", _) => list.extend((list.last() == Some(value)).then_some(Value::NIL)),
            ("put", _) => *list = vec![value.clone()],
            ("cas", _) => list.push(value.as_tuple().filter(|[old, _]| list.last() == Some(old))?[1].clone()),
            ("transfer", _)
                if !self.allows_overdrafts && balance(list, field(value, "from")) < field(value, "amount") =>
            {
                return None;
            }
            _ => list.push(value.clone()),
        }
        Some(value.clone())
    }

    fn execute_on_logs(&mut self, client: usize, function: &str, value: &Value) -> Value {
        let record = |offset: usize, value: &Value| Value::list([integer(offset as u64).into(), value.clone()]);
        let beginnings = || value.items().unwrap().map(|key| (key, 0)).collect::<BTreeMap<_, _>>();
        let (positions, most) = match function {
            "send" => {
                let [function, key, value] = value.as_mixed_list().unwrap()[0].as_tuple().unwrap();
                let log = self.lists.entry(key.clone()).or_default();
                log.push(value.clone());
                return Value::list([Value::list([function, key, record(log.len() - 1, &value)])]);
            }
            "rewind" => {
                self.positions.insert(client, beginnings());
                return value.clone();
            }
            "poll" => (self.positions.entry(client).or_default(), 3),
            _ => (&mut beginnings(), usize::MAX),
        };
        let batches = positions.iter_mut().map(|(key, position)| {
            let log = self.lists.get(key).into_iter().flatten().enumerate();
            let batch: Vec<_> = log.skip(*position).take(most).map(|(offset, value)| record(offset, value)).collect();
            *position += batch.len();
            (key.clone(), Value::list(batch))
        });
        Value::list([Value::list(["poll".into(), Value::map(batches)])])
    }
}

/// Returns whether a request can change the system.
pub(super) fn is_update(request: &Request) -> bool {
    match request.value.as_mixed_list() {
        Some(steps) => steps.iter().filter_map(Value::as_tuple).any(|[_, _, value]| !value.is_nil()),
        None => !matches!(request.function, "read" | "get" | "hold" | "rewind"),
    }
}
