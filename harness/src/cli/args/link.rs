//! The values of `--link`.

use clap::builder::{PossibleValue, PossibleValuesParser, TypedValueParser};
use proofmark_conform::links::Link;

/// Returns a parser that accepts the name of a link, or the code that JSON has for it, in any letter case.
pub(super) fn parser() -> impl TypedValueParser<Value = Link> {
    let names = VALUES.iter().map(LinkValue::by_name);
    let codes = VALUES.iter().map(LinkValue::by_code);

    PossibleValuesParser::new(names.chain(codes)).map(|typed| {
        let is_typed =
            |value: &&LinkValue| value.by_name().matches(&typed, true) || value.by_code().matches(&typed, true);
        VALUES.iter().find(is_typed).expect("clap accepts only these values").link
    })
}

/// The ways to write a link on the command line.
struct LinkValue {
    link: Link,
    help: &'static str,
}

impl LinkValue {
    fn by_name(&self) -> PossibleValue {
        PossibleValue::new(self.link.hyphenated()).help(self.help)
    }

    fn by_code(&self) -> PossibleValue {
        PossibleValue::new(self.link.code()).help(format!("Same as {}", self.link.hyphenated()))
    }
}

static VALUES: [LinkValue; 5] = [
    LinkValue { link: Link::Refinement, help: "The model allows every step of the code, at small bounds" },
    LinkValue { link: Link::TraceValidation, help: "Simulated runs with faults are behaviours of the model" },
    LinkValue {
        link: Link::ModelDrivenTests,
        help: "The code can take the model's steps; for a `Protocol`, only those that need no message",
    },
    LinkValue { link: Link::ClientHistories, help: "The client histories of simulated runs are linearizable" },
    LinkValue { link: Link::Interleavings, help: "The model allows every interleaving of threads" },
];
