//! The changes of types that a schema accepts and refuses.

use super::machines::{Map, v1, v2, v3};
use proofmark_core::Part;
use proofmark_impl::replicated::{Schema, Sessions, StateMachine, Upgrade};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::marker::PhantomData;
use std::net::SocketAddr;
use std::num::NonZeroU8;
use std::time::Duration;

macro_rules! parts {
    ($($item:item)*) => {$(
        #[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
        $item
    )*};
}

parts! {
    #[serde(transparent)]
    struct Machine<State, Command = (), Output = ()> {
        state: State,
        #[serde(skip)]
        types: PhantomData<(Command, Output)>,
    }

    struct Account { credit: u64, debit: u64 }
    struct Swapped { debit: u64, credit: u64 }
    struct Renamed { credit: Cents, #[serde(rename = "debit")] charges: u64 }
    struct Longer { credit: u64, debit: u64, fees: u64 }
    struct Cents(u64);
    struct Days(u64);

    enum Short { Add(u64), Move(u64, u64) }
    enum Long { Add(u64), Move(u64, u64), Clear }
    enum Inserted { Clear, Add(u64), Move(u64, u64) }
    enum Lenient { Add(u64), #[serde(other)] Other }
    enum LongerLenient { Add(u64), Other, #[serde(other)] Last }
    enum Pairs<T> { First(u8, u8), Second(u8, T) }
    enum Aliased<T> { #[serde(alias = "Old")] First { #[serde(alias = "a")] b: u8 }, Second(T) }

    struct Generic<T> { value: T }
    enum Tree<T> { Branch(Box<Self>, Vec<Self>, T), Leaf }

    #[serde(try_from = "String")]
    struct Secret(String);
    #[serde(try_from = "String")]
    struct Url(String);
    struct AfterSecret<T> { secret: Secret, value: T }
}

impl<State: Part, Command: Part, Output: Part> StateMachine for Machine<State, Command, Output> {
    type Command = Command;
    type Output = Output;

    fn apply(&mut self, _: &Command) -> Output {
        unreachable!("only the types matter")
    }
}

impl TryFrom<String> for Secret {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        if text == "no sample has this" { Ok(Self(text)) } else { Err("invalid") }
    }
}

impl TryFrom<String> for Url {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        if text.starts_with("https://") { Ok(Self(text)) } else { Err("invalid") }
    }
}

#[test]
fn changed_fields_are_refused() {
    let change = compare::<Vec<Swapped>, Vec<Account>>().unwrap_err();
    assert!(
        change.starts_with("in the state of version 1, `Swapped` is a struct with the fields (debit, credit) here")
    );
    compare::<Longer, Account>().unwrap_err();
    compare::<Option<u32>, Option<u64>>().unwrap_err();
    let change = compare::<(Cents, Days), (Days, Cents)>().unwrap_err();
    assert!(change.contains("has the types (Cents, Days) here, but (Days, Cents) there"), "{change}");
}

#[test]
fn renamed_types_and_newtypes_are_accepted() {
    compare::<Renamed, Account>().unwrap();
    compare::<(Cents, u64), (Days, u64)>().unwrap();
}

#[test]
fn variants_may_be_added_only_at_the_end() {
    compare::<Long, Short>().unwrap();
    compare::<Inserted, Short>().unwrap_err();
    compare::<LongerLenient, Lenient>().unwrap_err();
}

#[test]
fn changes_are_found_in_generic_and_recursive_types() {
    assert_traced::<(Generic<u8>, Generic<u64>), (Generic<u8>, Generic<i64>)>("`Generic.value`");
    assert_traced::<Tree<u64>, Tree<i64>>("`Tree::Branch.2`");
    assert_traced::<Pairs<u64>, Pairs<i64>>("`Pairs::Second.1`");
    assert_traced::<Aliased<u64>, Aliased<i64>>("`Aliased::Second`");
    assert_traced::<Result<u8, u64>, Result<u8, i64>>("`Result::Err`");
}

#[test]
fn changes_are_found_after_types_that_validate_their_input() {
    type Validated<T> = (NonZeroU8, Url, SocketAddr, Duration, T);
    assert_traced::<Validated<u64>, Validated<i64>>("`.4`");
    assert_traced::<AfterSecret<u64>, AfterSecret<i64>>("`AfterSecret.value`");
    assert_traced::<BTreeMap<Secret, u64>, BTreeMap<Secret, i64>>("`[value]`");
}

#[test]
fn outputs_must_stay_only_if_sessions_store_them() {
    type Old = Machine<(), (), Account>;
    type New = Machine<(), (), Swapped>;
    Schema::of::<New>().check(&Schema::of::<Old>()).unwrap();
    Schema::of::<Sessions<New>>().check(&Schema::of::<Sessions<Old>>()).unwrap_err();
    Schema::of::<Sessions<Old>>().check(&Schema::of::<Old>()).unwrap_err();
}

#[test]
fn a_version_keeps_its_commands_once_it_has_a_successor() {
    let upgrade = Schema::of::<Map>();
    for fitting in [Schema::of::<v1::Map>(), Schema::of::<Upgrade<v1::Map, Upgrade<v2::Map, v3::Count>>>()] {
        upgrade.check(&fitting).unwrap();
        fitting.check(&upgrade).unwrap();
    }
    Schema::of::<v2::Map>().check(&upgrade).unwrap_err();

    // This program would apply `Undo` to the old state, where the other migrates.
    let extended = Schema::of::<Machine<v1::Map, v2::Command>>();
    extended.check(&Schema::of::<v1::Map>()).unwrap();
    assert!(extended.check(&upgrade).unwrap_err().contains("could migrate at different entries"));
    upgrade.check(&extended).unwrap_err();
}

/// Directories have such bytes in `schema.wal`, so never change them to make the test pass.
#[test]
fn a_stored_schema_keeps_its_format() {
    let schema = Schema::of::<Machine<(Cents, Vec<Option<Short>>), BTreeMap<u8, Generic<u8>>>>();
    let stored: &[u8] = b"\x00\x00\x01\x07\x04\x02\x00\x00\x02\x01\x01\x01\x02\x05\x05Cents\x00\x01\x01\x03\x02\x00\
        \x00\x01\x01\x04\x00\x03u64\x00\x00\x00\x01\x00\x00\x01\x01\x05\x07\x00\x05Short\x02\x03Add\x04Move\x02\x01\
        \x03\x01\x06\x04\x02\x00\x00\x02\x01\x03\x01\x03\x03\x03\x00\x00\x02\x01\x01\x01\x02\x00\x02u8\x00\x00\x00\
        \x06\x07Generic\x01\x05value\x01\x01\x01\x03\x03\x00\x00\x02\x01\x01\x01\x02\x00\x02u8\x00\x00\x00\x06\
        \x07Generic\x01\x05value\x01\x01\x01\x01\x04\x00\x00\x00\x00";
    assert_eq!(postcard::to_vec(&schema).unwrap(), stored);
    assert_eq!(postcard::from_bytes(stored), Ok(schema));
}

/// Compares two types as states, in both directions and as commands.
fn compare<New: Part, Old: Part>() -> Result<(), String> {
    let (new, old) = (Schema::of::<Machine<New>>(), Schema::of::<Machine<Old>>());
    let result = new.check(&old);
    assert_eq!(old.check(&new).is_ok(), result.is_ok());
    assert_eq!(Schema::of::<Machine<(), New>>().check(&Schema::of::<Machine<(), Old>>()).is_ok(), result.is_ok());
    result
}

/// Checks that a change from `i64` to `u64` is found at a place.
fn assert_traced<New: Part, Old: Part>(place: &str) {
    compare::<New, New>().unwrap();
    let change = compare::<New, Old>().unwrap_err();
    assert!(change.contains(&format!("{place} is `u64` here, but `i64` there")), "{change}");
}
