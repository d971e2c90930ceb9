//! Checks the client history of a simulated run, and its final state.

use super::member::{Command, Member, Part, Request};
use proofmark_conform::steps::{Event, FAULT_FREE_PERIOD, Run};
use proofmark_impl::replicated::Response;
use std::collections::BTreeMap;

/// The answers that clients got for a key. Each answer shows the order of all writes so far, so linearizability needs
/// no search: answers must be prefixes of each other, and must not go back in time.
#[derive(Clone, Default)]
struct Seen {
    /// The longest answer.
    writes: Vec<u8>,
    /// The commands that were made, each with the number of writes that had been seen before.
    made: BTreeMap<Command, usize>,
}

impl Seen {
    fn answer(&mut self, command: Command, list: &[u8]) -> Result<(), &'static str> {
        let is_made = |&write: &u8| self.made.contains_key(&Command::Write(write));
        if self.made.get(&command).is_none_or(|&seen| list.len() < seen) {
            Err("the answer misses writes that were visible before the command began")
        } else if !list.starts_with(&self.writes) && !self.writes.starts_with(list) {
            Err("the answer contradicts an earlier one")
        } else if !list.iter().enumerate().all(|(place, write)| is_made(write) && !list[..place].contains(write)) {
            Err("a write is repeated, or was never made")
        } else if matches!(command, Command::Write(write) if list.last() != Some(&write)) {
            Err("the answer does not end with the command's own write")
        } else {
            self.writes.extend(list.iter().skip(self.writes.len()));
            Ok(())
        }
    }
}

pub(super) fn judge(keys: usize, run: &Run<Member>) -> Result<(), (&'static str, String)> {
    let (mut seen, mut open) = (vec![Seen::default(); keys], BTreeMap::new());
    for step in run.steps() {
        if let Event::Request(_, Request::Client(command)) = step.event {
            let key = &mut seen[command.key(keys)];
            key.made.insert(command, key.writes.len());
            open.insert(command.id(), command);
        }
        for reply in &step.replies {
            let Response::Done { id, output } = reply else { continue };
            let (Some(command), Ok((_, list))) = (open.remove(id), output) else {
                return Err((LINEARIZABLE, format!("no client expects {reply:?}")));
            };
            let explain = |why| (LINEARIZABLE, format!("{command:?} is answered with {list:?}: {why}"));
            seen[command.key(keys)].answer(command, list).map_err(explain)?;
        }
    }
    judge_end(run)
}

fn judge_end(run: &Run<Member>) -> Result<(), (&'static str, String)> {
    let parts = || run.nodes().iter().filter_map(|node| Some(&node.core()?.part));
    let views = parts().find_map(|part| if let Part::Directory(views) = part { Some(views) } else { None });
    for (node, part) in parts().enumerate() {
        let problem = match part {
            Part::Shard(shard) if !shard.is_settled() || views.is_none_or(|views| views.newest() != shard.newest()) => {
                (HANDOFFS_END, format!("{:?}", shard.arcs()))
            }
            Part::Router(router, _) if router.pending().next().is_some() => {
                (ANSWERED, format!("{:?}", router.pending().collect::<Vec<_>>()))
            }
            _ => continue,
        };
        return Err((problem.0, format!("after {FAULT_FREE_PERIOD:?} without faults, node {node} has {}", problem.1)));
    }
    Ok(())
}

pub(super) const PROPERTIES: &[&str] = &[LINEARIZABLE, HANDOFFS_END, ANSWERED];
pub(super) const LINEARIZABLE: &str = "each key is linearizable";
pub(super) const HANDOFFS_END: &str = "every handoff ends, and is cleaned up";
pub(super) const ANSWERED: &str = "every command is answered";
