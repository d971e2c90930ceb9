//! Spreads replicas over failure domains.
//!
//! A member's *round* is the number of members of its domain that precede it in a preference list. Replicas are taken
//! round by round, and within a round in the order of the list.

use crate::Member;
use std::collections::BTreeMap;

/// The failure domains of a ring's members.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Domains {
    /// For each member, the number of its domain, or `None` if it is alone in one.
    of_member: Vec<Option<usize>>,
    /// Number of domains that have a name.
    named: usize,
    /// Number of members in each round. It is the same for every preference list.
    round_sizes: Vec<usize>,
}

impl Domains {
    pub(crate) fn new(members: &[Member]) -> Self {
        let mut numbers = BTreeMap::new();
        let mut number = |domain| {
            let next = numbers.len();
            *numbers.entry(domain).or_insert(next)
        };
        let of_member = members.iter().map(|member| member.domain().map(&mut number)).collect();
        let mut domains = Self { of_member, named: numbers.len(), round_sizes: Vec::new() };

        let mut round_sizes = Vec::new();
        for (round, _) in domains.rounds((0..=u16::MAX).take(members.len())) {
            if round == round_sizes.len() {
                round_sizes.push(0);
            }
            round_sizes[round] += 1;
        }
        domains.round_sizes = round_sizes;
        domains
    }

    pub(crate) fn count(&self) -> usize {
        self.round_sizes[0]
    }

    /// Returns up to `count` replicas. Reads only as much of the preference list as needed.
    pub(crate) fn choose(&self, list: impl Iterator<Item = u16>, count: usize) -> impl Iterator<Item = u16> {
        let count = count.min(self.of_member.len());
        // All rounds before the last one are taken in full.
        let (mut last_round, mut vacancies) = (0, count);
        while vacancies > self.round_sizes[last_round] {
            vacancies -= self.round_sizes[last_round];
            last_round += 1;
        }
        let is_chosen = |&(round, _): &(usize, u16)| {
            let fills_vacancy = round == last_round && vacancies > 0;
            vacancies -= usize::from(fills_vacancy);
            round < last_round || fills_vacancy
        };
        let mut chosen: Vec<_> = self.rounds(list).filter(is_chosen).take(count).collect();
        chosen.sort_by_key(|&(round, _)| round);
        chosen.into_iter().map(|(_, member)| member)
    }

    /// Pairs each member of a list with its round.
    fn rounds(&self, list: impl Iterator<Item = u16>) -> impl Iterator<Item = (usize, u16)> {
        let mut seen = vec![0; self.named];
        list.map(move |member| {
            let Some(domain) = self.of_member[usize::from(member)] else { return (0, member) };
            seen[domain] += 1;
            (seen[domain] - 1, member)
        })
    }
}
