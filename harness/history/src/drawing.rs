//! Describes a history and its verdict as a timeline, with a lane for each client and a bar for each operation.

#[cfg(test)]
mod tests;

use crate::timeline::{Axis, Moment, Span, Style, Timeline, shortened};
use crate::{Event, History, Linearizability, Obstacle, Outcome};
use std::collections::BTreeMap;
use std::fmt::Debug;

/// A drawing of a history and its verdict.
///
/// A bar extends from an operation's invocation to its response, or to the right edge if it is pending. Numbers show
/// the order that was found, or else the longest valid one. Operations that cannot come next are red, thick and bold,
/// so they are recognisable without colour.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Drawing {
    timeline: Timeline,
}

/// An operation as text, with the positions of its events.
struct Operation {
    client: Option<usize>,
    input: String,
    response: Option<String>,
    invoked: usize,
    answered: Option<usize>,
}

/// Role of an operation in the verdict.
#[derive(Clone, Copy)]
enum Role {
    /// Position in the order, from 1.
    Ordered(usize),
    /// The operation cannot come next.
    Refused,
    /// The operation could come next, but leads to a dead end.
    DeadEnd,
    /// The operation is not in the order: it was invoked after the failure, or never took effect.
    Unordered,
}

impl Drawing {
    /// Draws a history, with the `Debug` text of operations and responses. A picture of thousands of operations is
    /// unreadable, so [minimise](super::minimise) a violation first.
    pub fn of<O: Debug, R: Debug>(history: &History<O, R>, judged: &Linearizability) -> Self {
        let events = history.events();
        let mut operations: Vec<Operation> = Vec::new();
        for (at, event) in events.iter().enumerate() {
            match *event {
                Event::Invoked(id) => operations.push(Operation {
                    client: history.client(id),
                    input: history.operation(id).map_or_default(|input| format!("{input:?}")),
                    response: history.response(id).map(|response| format!("{response:?}")),
                    invoked: at,
                    answered: None,
                }),
                Event::Answered(id) => operations[id.index()].answered = Some(at),
            }
        }
        Self::of_texts(&operations, events.len(), judged)
    }

    fn of_texts(operations: &[Operation], events: usize, judged: &Linearizability) -> Self {
        let title = match judged {
            Linearizability::Linearizable(_) => "Linearizable: this order explains every response",
            Linearizability::NotLinearizable { .. } => "Not linearizable: no order explains every response",
            Linearizability::Unknown => "Unknown: the search reached its limit",
        };
        let mut timeline = Timeline::new(title, Axis::Order(events));
        let response_at = |index: usize| operations[index].answered.map(|at| at as Moment);
        let mut order = "the order";
        if let Linearizability::NotLinearizable { stuck } = judged {
            order = "the longest order found";
            timeline.violation = response_at(stuck.overdue.index()).map(|at| (at, "no order explains this response"));
        }
        let roles = roles(operations.len(), judged);
        for role in [Role::Ordered(1), Role::Refused, Role::DeadEnd, Role::Unordered] {
            if roles.iter().any(|it| it.style() == role.style()) {
                let meaning = if let Role::Ordered(_) = role { format!("1, 2, …: {order}") } else { role.meaning() };
                timeline.key.push((role.style(), meaning));
            }
        }

        let mut by_client: Vec<_> = operations.iter().enumerate().collect();
        by_client.sort_by_key(|(_, operation)| operation.client);
        let mut lane_ends: BTreeMap<usize, Moment> = BTreeMap::new();
        for (index, operation) in by_client {
            let role = roles[index];
            let client = operation.client.map_or_else(String::new, |client| format!("client {client}"));
            let number = if let Role::Ordered(place) = role { format!("{place}. ") } else { String::new() };
            let input = &operation.input;
            let response = operation.response.as_ref().map_or("no response", String::as_str);
            let in_full = format!("{input} → {response}");
            let in_short = format!("{} → {}", shortened(input, LONGEST), shortened(response, LONGEST));
            let tooltip = format!("{client}{}{in_full}; {}", if client.is_empty() { "" } else { ": " }, role.meaning());
            if in_short != in_full {
                timeline.key.push((role.style(), tooltip.clone()));
            }
            let during = operation.invoked as Moment..response_at(index).unwrap_or(Moment::MAX);
            // Overlapping operations of a client need several lanes.
            let is_free = |lane: &usize| lane_ends[lane] < during.start && timeline.lanes[*lane] == client;
            let lane = (0..timeline.lanes.len()).find(is_free).unwrap_or_else(|| timeline.add_lane(client));
            lane_ends.insert(lane, during.end);
            timeline.spans.push(Span { lane, during, style: role.style(), label: number + &in_short, tooltip });
        }
        Self { timeline }
    }

    /// The picture as a file of its own.
    pub fn svg(&self) -> String {
        self.timeline.file("history")
    }

    /// Returns the picture for embedding in an HTML page. `name` must be unique in the page.
    pub fn inline(&self, name: &str) -> String {
        self.timeline.inline(name)
    }
}

impl Role {
    fn style(self) -> Style {
        match self {
            Self::Ordered(_) => Style::Operation(Outcome::Ok),
            Self::Refused => Style::Involved(Outcome::Ok),
            Self::DeadEnd => Style::Operation(Outcome::Info),
            Self::Unordered => Style::Muted,
        }
    }

    fn meaning(self) -> String {
        match self {
            Self::Ordered(place) => format!("number {place} in the order"),
            Self::Refused => "cannot come next".to_owned(),
            Self::DeadEnd => "could come next, but is a dead end".to_owned(),
            Self::Unordered => "not in the order".to_owned(),
        }
    }
}

fn roles(operations: usize, judged: &Linearizability) -> Vec<Role> {
    let mut roles = vec![Role::Unordered; operations];
    let (order, next): (&[_], &[_]) = match judged {
        Linearizability::Linearizable(order) => (order, &[]),
        Linearizability::NotLinearizable { stuck } => (&stuck.prefix, &stuck.next),
        Linearizability::Unknown => (&[], &[]),
    };
    for (place, id) in (1..).zip(order) {
        roles[id.index()] = Role::Ordered(place);
    }
    for (id, obstacle) in next {
        roles[id.index()] = if *obstacle == Obstacle::Refused { Role::Refused } else { Role::DeadEnd };
    }
    roles
}

/// The number of characters of an input or a response in a label. The key has the full text of a longer one.
const LONGEST: usize = 32;
