//! Settings and inputs of the property tests.

use proofmark_ring::Member;
use proptest::prelude::*;

/// Returns settings that write no file of failed cases.
pub(crate) fn with_cases(cases: u32) -> ProptestConfig {
    ProptestConfig { cases, failure_persistence: None, ..ProptestConfig::default() }
}

/// Generates 2 to 11 members with distinct names, in any order.
pub(crate) fn members() -> impl Strategy<Value = Vec<Member>> {
    let member = |(number, (weight, domain)): (u16, (u32, Option<u8>))| {
        let member = Member::new(format!("host-{number}:11211")).with_weight(weight);
        domain.into_iter().fold(member, |member, domain| member.with_domain(format!("rack-{domain}")))
    };
    let members = prop::collection::btree_map(any::<u16>(), (1..5_u32, prop::option::of(0..3_u8)), 2..12);
    members.prop_map(move |members| members.into_iter().map(member).collect::<Vec<_>>()).prop_shuffle()
}
