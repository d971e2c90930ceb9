//! Tables for a state with many actions, so that a step there need not read all its edges.

use super::of_run::text_key;
use super::{ActionId, EdgeId, Graph, StateId};
use proofmark_check::AnyAction;

/// The edges and the requests of one state, by action and by kind.
pub(in crate::runs::link) struct Index {
    /// The edge of each action, sorted by action.
    edges: Vec<(ActionId, EdgeId)>,
    /// The position of each action among the state's requests, sorted by action.
    requests: Vec<(ActionId, u32)>,
    /// The positions of the requests of each kind. The kinds are in the order of their first requests.
    pub(in crate::runs::link) kinds: Vec<(usize, Vec<u32>)>,
}

impl Index {
    /// Returns the index of a state that has its edges, unless they are few.
    pub(super) fn of(graph: &Graph, state: StateId) -> Option<Box<Self>> {
        let edges = graph.edges_of(state);
        if edges.len() < MIN_EDGES {
            return None;
        }
        let mut edges: Vec<_> = edges.iter().map(|edge| (edge.action, edge.id)).collect();
        let mut requests: Vec<_> = graph.requests_of(state).iter().copied().zip(0..).collect();

        let mut kinds: Vec<(usize, Vec<u32>)> = Vec::new();
        let mut places = vec![None; graph.kinds.len()];
        for &(action, position) in &requests {
            let kind = graph.kind(action);
            let place = *places[kind].get_or_insert_with(|| {
                kinds.push((kind, Vec::new()));
                kinds.len() - 1
            });
            kinds[place].1.push(position);
        }

        edges.sort_unstable();
        requests.sort_unstable();
        Some(Box::new(Self { edges, requests, kinds }))
    }

    pub(super) fn edge(&self, action: ActionId) -> Option<EdgeId> {
        look_up(&self.edges, action)
    }

    /// Returns the position of an action among the state's requests.
    pub(in crate::runs::link) fn position(&self, action: ActionId) -> Option<usize> {
        look_up(&self.requests, action).map(|position| position as usize)
    }
}

impl Graph {
    /// Returns the ID of an action, if its text leads there. Equal actions may have different texts, and the table has
    /// only the actions that were known at the first call, so `None` proves nothing.
    pub(in crate::runs::link) fn find_by_text(&self, action: &AnyAction) -> Option<ActionId> {
        let ids = self.by_text.get_or_init(|| self.action_ids().map(|id| (text_key(self.action(id)), id)).collect());
        ids.get(&text_key(action)).copied().filter(|&id| self.action(id) == action)
    }
}

fn look_up(sorted: &[(ActionId, u32)], action: ActionId) -> Option<u32> {
    sorted.binary_search_by_key(&action, |&(key, _)| key).ok().map(|place| sorted[place].1)
}

/// Number of edges from which a lookup is faster than reading them.
const MIN_EDGES: usize = 64;
