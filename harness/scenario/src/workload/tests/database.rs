//! A correct system in memory, which can serve every workload.

use crate::Request;
use proofmark_history::Value;
use std::collections::BTreeMap;

/// A list of the updates of each key.
#[derive(Clone)]
pub(super) struct Database {
    workload: &'static str,
    pub(super) allows_overdrafts: bool,
    lists: BTreeMap<Value, Vec<Value>>,
}

impl Database {
    pub(super) fn new(workload: &'static str) -> Self {
        Self { workload, allows_overdrafts: false, lists: BTreeMap::new() }
    }

    /// Returns the result of a request, or `None` if it fails.
    pub(super) fn execute(&mut self, Request { function, key, value }: &Request) -> Option<Value> {
        if let Some(steps) = value.as_mixed_list() {
            let steps = steps.iter().filter_map(Value::as_tuple).map(|[function, key, value]| {
                let request = Request::new(if value.is_nil() { "read" } else { "write" }, key.clone(), value);
                Value::list([function, key, self.execute(&request).into()])
            });
            return Some(Value::list(steps));
        }
        let list = self.lists.entry(key.clone()).or_default();
        let length = super::super::integer(list.len() as u64);
        let field = |transfer: &Value, name| transfer.get(name).and_then(Value::as_int).unwrap();
        let balance = |list: &[Value], account| {
            let sum = |side| list.iter().filter(|it| field(it, side) == account).map(|it| field(it, "amount")).sum();
            let (received, sent): (i64, i64) = (sum("to"), sum("from"));
            20 + received - sent
        };
        match (*function, self.workload) {
            ("read", "set" | "list-append") => return Some(Value::list(list.clone())),
            ("read", "counter") => return Some(list.iter().filter_map(Value::as_int).sum::<i64>().into()),
            ("read", "bank") => return Some(Value::map((0..5).map(|account| (account, balance(list, account))))),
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
}

/// Returns whether a request can change the system.
pub(super) fn is_update(request: &Request) -> bool {
    match request.value.as_mixed_list() {
        Some(steps) => steps.iter().filter_map(Value::as_tuple).any(|[_, _, value]| !value.is_nil()),
        None => !matches!(request.function, "read" | "get" | "hold"),
    }
}
