//! The bounds at which a model is checked, and the bugs that can be planted in it.

use crate::{Constant, ConstantError, Constants, Describe, Value};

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
    /// Changes to the first bound with which the explorer opens the model, such as `"crashes=2 messages=4"`. Stepping by
    /// hand needs no small state space.
    const STEPPING: &'static str = "";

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
    /// Whether a search keeps only the fingerprints of the states: see [`BoundRow::fingerprints`].
    pub keeps_fingerprints: bool,
}

/// A row in a table of bounds, which [`Bound::from_rows`] turns into a [`Bound`].
#[derive(Clone, Copy, Debug)]
pub struct BoundRow {
    name: &'static str,
    about: &'static str,
    set: &'static str,
    properties: PropertySet,
    expected: &'static [&'static str],
    is_deep: bool,
    counts: Option<Counts>,
    keeps_fingerprints: bool,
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
///
/// ```
/// use proofmark_vocabulary::Mutant;
///
/// #[derive(Clone, Copy)]
/// enum Bug {
///     VotesTwice,
/// }
///
/// const MUTANT: Mutant<Bug> = Mutant::new("votes-twice", Bug::VotesTwice)
///     .killed_by("election safety")
///     .at("two-terms")
///     .lesson("two votes of one server elect two leaders");
/// assert_eq!((MUTANT.property, MUTANT.bound), ("election safety", "two-terms"));
/// ```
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
    /// Returns a bound for each row. `defaults` has the constants that a row does not set, in the syntax of
    /// [`BoundRow::set`]. A bound lists its constants in the order in which they are first named.
    ///
    /// ```
    /// use proofmark_vocabulary::{Bound, BoundRow, Constant, Counts, Domain, Profile};
    ///
    /// const BOUNDS: &[BoundRow] = &[
    ///     BoundRow::new("ci").counts(Counts { generated: 9, distinct: 5, depth: 3 }).about("no crash"),
    ///     BoundRow::new("deep").set("crashes=2").skip(&["termination"]).about("two crashes"),
    /// ];
    ///
    /// let constant = |name| Constant { name, domain: Domain::Integer(0, 5), about: "" };
    /// let bounds = Bound::from_rows(&["crashes", "servers"].map(constant), "servers=3 crashes=0", BOUNDS);
    /// assert_eq!(bounds[0].constants, [("servers", 3_i64.into()), ("crashes", 0_i64.into())]);
    /// assert_eq!(bounds[1].constants, [("servers", 3_i64.into()), ("crashes", 2_i64.into())]);
    /// assert_eq!(bounds[1].profile, Profile::Deep);
    /// assert!(!bounds[1].properties.includes("termination"));
    /// ```
    ///
    /// # Panics
    /// If a constant is not declared, has no value, or has a value outside its domain.
    pub fn from_rows(declared: &[Constant], defaults: &str, rows: &[BoundRow]) -> Vec<Self> {
        rows.iter().map(|row| row.bound(declared, &format!("{defaults} {}", row.set))).collect()
    }
}

impl BoundRow {
    /// Returns a row with the default constants, at which all properties must hold. A name that begins with `deep`
    /// selects that profile.
    pub const fn new(name: &'static str) -> Self {
        Self {
            name,
            about: "",
            set: "",
            properties: PropertySet::All,
            expected: &[],
            is_deep: false,
            counts: None,
            keeps_fingerprints: false,
        }
    }

    /// Sets the constants that differ from the defaults, such as `"servers=5 crashes=1"`.
    #[must_use]
    pub const fn set(self, set: &'static str) -> Self {
        Self { set, ..self }
    }

    /// Names the properties that are not checked.
    #[must_use]
    pub const fn skip(self, properties: &'static [&'static str]) -> Self {
        Self { properties: PropertySet::AllBut(properties), ..self }
    }

    /// Names the properties that must fail.
    #[must_use]
    pub const fn expect_failures(self, expected: &'static [&'static str]) -> Self {
        Self { expected, ..self }
    }

    /// Selects the profile `deep`, whatever the name.
    #[must_use]
    pub const fn deep(self) -> Self {
        Self { is_deep: true, ..self }
    }

    /// Keeps only the fingerprints of the states, and compares a sample of them with `==`, unless the command has
    /// `--exact`. That is faster and needs far less memory, but a collision outside the sample hides a state.
    #[must_use]
    pub const fn fingerprints(self) -> Self {
        Self { keeps_fingerprints: true, ..self }
    }

    /// Records the result of an exhaustive search.
    #[must_use]
    pub const fn counts(self, counts: Counts) -> Self {
        Self { counts: Some(counts), ..self }
    }

    /// States the purpose of the bound, in one sentence.
    #[must_use]
    pub const fn about(self, about: &'static str) -> Self {
        Self { about, ..self }
    }

    /// Returns the bound with the assignments of `set`. A later assignment wins.
    fn bound(&self, declared: &[Constant], set: &str) -> Bound {
        let Self { name, about, properties, expected, counts, keeps_fingerprints, .. } = *self;
        let assignments = set.split_whitespace().map(|text| text.split_once('=').unwrap_or((text, "")));
        let chosen = Constants::choose(declared, &[], assignments.clone());
        let chosen = chosen.unwrap_or_else(|error| panic!("bound `{name}`: {error}"));

        let order: Vec<&str> = assignments.map(|(name, _)| name).collect();
        let mut constants: Vec<_> = chosen.iter().map(|(name, value)| (name, value.clone())).collect();
        constants.sort_by_key(|(name, _)| order.iter().position(|other| other == name));

        let profile = if self.is_deep || name.starts_with("deep") { Profile::Deep } else { Profile::Ci };
        Bound { name, about, profile, constants, properties, expected, counts, keeps_fingerprints }
    }
}

impl<B: Copy> Mutant<B> {
    /// Returns a mutant at the bound `ci`. Complete it with [`killed_by`](Self::killed_by), without which it cannot be
    /// killed, and with [`lesson`](Self::lesson()).
    pub const fn new(name: &'static str, bug: B) -> Self {
        Self { name, bug, bound: "ci", property: "", lesson: "" }
    }

    /// Names the property that must fail.
    #[must_use]
    pub const fn killed_by(self, property: &'static str) -> Self {
        Self { property, ..self }
    }

    /// Names the smallest bound that shows the bug, if that is not `ci`.
    #[must_use]
    pub const fn at(self, bound: &'static str) -> Self {
        Self { bound, ..self }
    }

    /// Describes the bug in one sentence, with the source of a real one.
    #[must_use]
    pub const fn lesson(self, lesson: &'static str) -> Self {
        Self { lesson, ..self }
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
