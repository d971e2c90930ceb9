//! The bounds at which a model is checked, and the bugs that can be planted in it.

use crate::{Constant, ConstantError, Constants, Describe, Domain, Value};

/// A model with a name, constants, bounds and mutants: all that `proofmark` needs to check it.
pub trait Catalogued: Describe + Sized {
    /// A bug that can be planted in the model.
    type Bug: Copy + Send + Sync + 'static;

    /// The name on the command line, such as `two-phase-commit`.
    const NAME: &'static str;
    /// The source with its section, and what the model is about, in one or two sentences.
    const ABOUT: &'static str;
    /// The bugs, each with the property that must notice it.
    const MUTANTS: &'static [Mutant<Self::Bug>];

    /// The constants that it has.
    fn constants() -> Vec<Constant>;

    /// The bounds that it is checked at. The first is `ci`.
    fn bounds() -> Vec<Bound>;

    /// The model with these constants, and with a bug planted if one is named.
    ///
    /// # Errors
    /// If the constants, each within its domain, do not fit together.
    fn new(constants: &Constants, bug: Option<Self::Bug>) -> Result<Self, ConstantError>;
}

/// A named choice of constants, of the properties checked there and of the failures expected there.
#[derive(Clone, Debug)]
pub struct Bound {
    /// The name: `ci`, `textbook`, `deep`, or one that says what it shows.
    pub name: &'static str,
    /// Purpose of the bound, in one sentence.
    pub about: &'static str,
    /// Profile of `verify` that includes the bound.
    pub profile: Profile,
    /// The constants.
    pub constants: Vec<(&'static str, Value)>,
    /// The properties that are checked there.
    pub properties: PropertySet,
    /// The properties that must fail there, and no others. One that does not fail is reported too.
    pub expected: &'static [&'static str],
    /// Recorded result of an exhaustive search. A test verifies it.
    pub counts: Option<Counts>,
}

/// The properties of a model that a bound checks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PropertySet {
    /// All properties.
    All,
    /// All properties except these.
    AllBut(&'static [&'static str]),
}

/// A set of bounds that `verify` checks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Profile {
    /// Bounds that take seconds. Every run of `verify` checks them.
    Ci,
    /// Bounds that take minutes to an hour. Only `--profile deep` checks them.
    Deep,
}

/// The recorded size of a state space.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Counts {
    /// Initial states plus every successor of every distinct state.
    pub generated: u64,
    /// Distinct states.
    pub distinct: u64,
    /// States on the longest shortest path, the initial one being 1.
    pub depth: u64,
}

/// A bug, planted on purpose, and the property that must notice it.
#[derive(Clone, Copy, Debug)]
pub struct Mutant<B> {
    /// The name; a real bug bears the slug of its entry in the list of bugs.
    pub name: &'static str,
    /// The bug.
    pub bug: B,
    /// The smallest bound that shows it.
    pub bound: &'static str,
    /// The property that must fail. The failure of another is not a kill.
    pub property: &'static str,
    /// Description of the bug in one sentence, with the source of a real one.
    pub lesson: &'static str,
}

impl Bound {
    /// Returns bounds that check all properties. A row has the name, the description, the constants in the syntax of
    /// `--set`, and the [`Counts`]. Constants are those of the first row unless they are named; there, they have the
    /// first value of their domain. A name that begins with `deep` selects that profile.
    ///
    /// ```
    /// use proofmark_vocabulary::{Bound, Constant, Domain, Profile};
    ///
    /// let constant = |name| Constant { name, domain: Domain::Integer(0, 5), about: "" };
    /// let rows = [("ci", "no crash", "servers=3", [9, 5, 3]), ("deep", "two crashes", "crashes=2", [90, 50, 7])];
    /// let bounds = Bound::table(&["servers", "crashes"].map(constant), &rows);
    /// assert_eq!(bounds[0].constants, [("servers", 3_i64.into()), ("crashes", 0_i64.into())]);
    /// assert_eq!(bounds[1].constants, [("servers", 3_i64.into()), ("crashes", 2_i64.into())]);
    /// assert_eq!(bounds[1].profile, Profile::Deep);
    /// ```
    ///
    /// # Panics
    /// If a row names a constant that is not declared, or a value outside its domain.
    pub fn table(declared: &[Constant], rows: &[(&'static str, &'static str, &str, [u64; 3])]) -> Vec<Self> {
        let first = |constant: &Constant| match constant.domain {
            Domain::Integer(least, _) => (constant.name, least.into()),
            Domain::Choice(words) => (constant.name, words[0].into()),
            Domain::Boolean => (constant.name, false.into()),
        };
        let start: Vec<_> = declared.iter().map(first).collect();
        let bound = |&(name, about, set, [generated, distinct, depth]): &(&'static str, _, &str, [u64; 3])| {
            let set = rows[0].2.split_whitespace().chain(set.split_whitespace());
            let chosen = Constants::choose(declared, &start, set.map(|one| one.split_once('=').unwrap_or((one, ""))));
            let chosen = chosen.unwrap_or_else(|error| panic!("bound `{name}`: {error}"));
            let mut constants: Vec<_> = chosen.iter().map(|(name, value)| (name, value.clone())).collect();
            constants.sort_by_key(|(name, _)| declared.iter().position(|constant| constant.name == *name));
            let profile = if name.starts_with("deep") { Profile::Deep } else { Profile::Ci };
            let counts = Some(Counts { generated, distinct, depth });
            Self { name, about, profile, constants, properties: PropertySet::All, expected: &[], counts }
        };
        rows.iter().map(bound).collect()
    }
}

impl PropertySet {
    /// Returns whether the bound checks the property of that name.
    pub fn includes(self, name: &str) -> bool {
        match self {
            PropertySet::All => true,
            PropertySet::AllBut(left_out) => !left_out.contains(&name),
        }
    }
}
