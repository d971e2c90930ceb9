//! Finds the shape of a type by watching what its `Deserialize` asks for.
//!
//! Each run follows a path of fields and variants to one part of the type, notes what that asks for, and fails. So no
//! value has to be valid, except those before the part in a tuple, which get [samples](super::sample).
//!
//! serde-reflection builds whole values instead, and identifies types by their names. It needs a sample of each type
//! that validates its input, a call for each enum, and an adapter for each generic type that occurs twice.

use super::sample::{ATTEMPTS, Sample};
use super::shape::{Kind, Shape, Type};
use serde::de::value::{Error, StrDeserializer, U32Deserializer};
use serde::de::{
    DeserializeOwned, DeserializeSeed, Deserializer, EnumAccess, Error as _, MapAccess, SeqAccess, VariantAccess,
    Visitor,
};
use std::any::type_name;
use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};

/// The choice of a field, a variant or an element.
#[derive(Clone, Copy)]
struct Step {
    index: usize,
    /// Whether it is asked for by its name. That skips the earlier fields, but only some types allow it.
    by_name: bool,
}

/// The state of the runs along one path.
#[derive(Default)]
struct Search {
    found: Option<Found>,
    /// The number of samples that each place has rejected. A place is the remaining length of the path and an index.
    rejected: BTreeMap<(usize, usize), usize>,
    /// The place whose sample is being read.
    sampling: Option<(usize, usize)>,
}

/// The type at the end of a path.
struct Found {
    traced: Type,
    /// The Rust type of its visitor, which includes generic arguments. The visitors of variants have no distinct names.
    visitor: Option<&'static str>,
}

/// A deserializer that follows a path.
struct Probe<'a> {
    path: &'a [Step],
    search: &'a mut Search,
}

/// The contents of a type, of which one part is on the path.
struct Parts<'a> {
    wanted: usize,
    /// The name under which it is asked for.
    label: Option<&'static str>,
    next: usize,
    probe: Option<Probe<'a>>,
}

type Read = fn(Probe<'_>);

impl Shape {
    pub(super) fn of<T: DeserializeOwned>() -> Self {
        Self::trace(|probe| drop(T::deserialize(probe)))
    }

    fn trace(read: Read) -> Self {
        let Some(root) = find(read, &[]) else { return Self(Vec::new()) };
        let mut known = BTreeMap::from([((root.visitor, root.traced.clone()), 0)]);
        let mut types = vec![root.traced];
        let mut paths = vec![Vec::new()];

        let mut outer = 0;
        while outer < types.len() {
            for index in 0..types[outer].parts.len() {
                let Some((path, Found { traced, visitor })) = find_part(read, &paths[outer], index) else { continue };
                let position = match visitor {
                    Some(_) => *known.entry((visitor, traced.clone())).or_insert(types.len()),
                    None => types.len(),
                };
                if position == types.len() {
                    types.push(traced);
                    paths.push(path);
                }
                types[outer].parts[index] = Some(position);
            }
            outer += 1;
        }
        Self(types)
    }
}

fn find_part(read: Read, outer: &[Step], index: usize) -> Option<(Vec<Step>, Found)> {
    [true, false].into_iter().find_map(|by_name| {
        let path = [outer, &[Step { index, by_name }]].concat();
        find(read, &path).map(|found| (path, found))
    })
}

/// Returns the type at the end of a path, unless a type on the way rejects the path or all samples.
fn find(read: Read, path: &[Step]) -> Option<Found> {
    let mut search = Search::default();
    loop {
        // Some types panic at input that their own `Serialize` never writes.
        let _ = catch_unwind(AssertUnwindSafe(|| read(Probe { path, search: &mut search })));
        if search.found.is_some() {
            return search.found;
        }
        let rejected = search.rejected.entry(search.sampling.take()?).or_default();
        *rejected += 1;
        if *rejected == ATTEMPTS {
            return None;
        }
    }
}

impl<'a> Probe<'a> {
    /// Takes the next step into a type. At the end of the path, it notes the type and ends the run.
    fn enter(
        self,
        visitor: Option<&'static str>,
        kind: Kind,
        name: &str,
        labels: &'static [&'static str],
    ) -> Result<Parts<'a>, Error> {
        if let Some((step, path)) = self.path.split_first() {
            let label = labels.get(step.index).copied().filter(|_| step.by_name);
            return Ok(Parts { wanted: step.index, label, next: 0, probe: Some(Probe { path, search: self.search }) });
        }
        let parts = match kind {
            Kind::Primitive(_) => 0,
            Kind::Option | Kind::Sequence | Kind::Newtype => 1,
            Kind::Map => 2,
            Kind::Tuple(length) => length.min(MAX_ELEMENTS),
            Kind::Struct | Kind::Enum { .. } => labels.len(),
        };
        let labels = labels.iter().map(ToString::to_string).collect();
        let traced = Type { kind, name: name.to_owned(), labels, parts: vec![None; parts] };
        self.search.found = Some(Found { traced, visitor });
        Err(end_of_run())
    }

    fn enter_primitive(self, name: &str) -> Error {
        let _ = self.enter(Some(""), Kind::Primitive(name.to_owned()), "", &[]);
        end_of_run()
    }
}

impl<'a> Parts<'a> {
    fn take_probe(&mut self) -> Result<Probe<'a>, Error> {
        self.probe.take().ok_or_else(end_of_run)
    }

    fn visit_struct<'de, V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        if self.label.is_some() { visitor.visit_map(self) } else { visitor.visit_seq(self) }
    }

    /// Gives a sample to a part before the wanted one.
    fn sample<'de, T: DeserializeSeed<'de>>(&mut self, seed: T) -> Result<T::Value, Error> {
        let Probe { path, search } = self.probe.as_mut().ok_or_else(end_of_run)?;
        let place = (path.len(), self.next);
        self.next += 1;
        search.sampling = Some(place);
        let value = seed.deserialize(Sample::new(search.rejected.get(&place).copied().unwrap_or(0)))?;
        search.sampling = None;
        Ok(value)
    }
}

macro_rules! primitives {
    ($($method:ident: $name:literal),*) => {$(
        fn $method<V: Visitor<'de>>(self, _: V) -> Result<V::Value, Error> {
            Err(self.enter_primitive($name))
        }
    )*};
}

impl<'de> Deserializer<'de> for Probe<'_> {
    type Error = Error;

    primitives! {
        deserialize_bool: "bool", deserialize_char: "char", deserialize_f32: "f32", deserialize_f64: "f64",
        deserialize_i8: "i8", deserialize_i16: "i16", deserialize_i32: "i32", deserialize_i64: "i64",
        deserialize_u8: "u8", deserialize_u16: "u16", deserialize_u32: "u32", deserialize_u64: "u64",
        deserialize_i128: "i128", deserialize_u128: "u128", deserialize_str: "String", deserialize_string: "String",
        deserialize_bytes: "Bytes", deserialize_byte_buf: "Bytes"
    }

    // postcard cannot read these either.
    serde::forward_to_deserialize_any! { identifier ignored_any }

    fn deserialize_any<V: Visitor<'de>>(self, _: V) -> Result<V::Value, Error> {
        Err(end_of_run())
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_some(self.enter(Some(type_name::<V>()), Kind::Option, "", &[])?.take_probe()?)
    }

    fn deserialize_unit<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        self.deserialize_tuple(0, visitor)
    }

    fn deserialize_unit_struct<V: Visitor<'de>>(self, name: &'static str, visitor: V) -> Result<V::Value, Error> {
        self.deserialize_tuple_struct(name, 0, visitor)
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(self, name: &'static str, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_newtype_struct(self.enter(Some(type_name::<V>()), Kind::Newtype, name, &[])?.take_probe()?)
    }

    fn deserialize_seq<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_seq(self.enter(Some(type_name::<V>()), Kind::Sequence, "", &[])?)
    }

    fn deserialize_tuple<V: Visitor<'de>>(self, length: usize, visitor: V) -> Result<V::Value, Error> {
        self.deserialize_tuple_struct("", length, visitor)
    }

    fn deserialize_tuple_struct<V: Visitor<'de>>(
        self,
        name: &'static str,
        length: usize,
        visitor: V,
    ) -> Result<V::Value, Error> {
        visitor.visit_seq(self.enter(Some(type_name::<V>()), Kind::Tuple(length), name, &[])?)
    }

    fn deserialize_map<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_map(self.enter(Some(type_name::<V>()), Kind::Map, "", &[])?)
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        name: &'static str,
        fields: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        self.enter(Some(type_name::<V>()), Kind::Struct, name, fields)?.visit_struct(visitor)
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        name: &'static str,
        variants: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        let id = Some(type_name::<V>());
        if !self.path.is_empty() {
            return visitor.visit_enum(self.enter(id, Kind::Enum { has_fallback: false }, name, variants)?);
        }
        let mut unknown = Search::default();
        let probe = Some(Probe { path: &[], search: &mut unknown });
        let _ = visitor.visit_enum(Parts { wanted: variants.len(), label: None, next: 0, probe });
        self.enter(id, Kind::Enum { has_fallback: unknown.found.is_some() }, name, variants)?;
        Err(end_of_run())
    }

    fn is_human_readable(&self) -> bool {
        false
    }
}

impl<'de> SeqAccess<'de> for Parts<'_> {
    type Error = Error;

    fn next_element_seed<T: DeserializeSeed<'de>>(&mut self, seed: T) -> Result<Option<T::Value>, Error> {
        if self.next < self.wanted {
            return self.sample(seed).map(Some);
        }
        self.probe.take().map(|probe| seed.deserialize(probe)).transpose()
    }
}

/// Gives the wanted field of a struct, or one entry of a map.
impl<'de> MapAccess<'de> for Parts<'_> {
    type Error = Error;

    fn next_key_seed<K: DeserializeSeed<'de>>(&mut self, seed: K) -> Result<Option<K::Value>, Error> {
        match self.label {
            _ if self.probe.is_none() => Ok(None),
            Some(field) => seed.deserialize(StrDeserializer::new(field)).map(Some),
            None => self.next_element_seed(seed),
        }
    }

    fn next_value_seed<V: DeserializeSeed<'de>>(&mut self, seed: V) -> Result<V::Value, Error> {
        seed.deserialize(self.take_probe()?)
    }

    /// Most maps call this, and then their values can be traced without a valid key.
    fn next_entry_seed<K: DeserializeSeed<'de>, V: DeserializeSeed<'de>>(
        &mut self,
        key: K,
        value: V,
    ) -> Result<Option<(K::Value, V::Value)>, Error> {
        if self.label.is_none() && self.wanted == 0 {
            self.next_key_seed(key)?;
        } else if self.probe.is_some() {
            self.next_value_seed(value)?;
        }
        Ok(None)
    }
}

impl<'de, 'a> EnumAccess<'de> for Parts<'a> {
    type Error = Error;
    type Variant = Probe<'a>;

    fn variant_seed<V: DeserializeSeed<'de>>(mut self, seed: V) -> Result<(V::Value, Probe<'a>), Error> {
        let variant = match self.label {
            Some(name) => seed.deserialize(StrDeserializer::<Error>::new(name))?,
            None => seed.deserialize(U32Deserializer::<Error>::new(self.wanted as u32))?,
        };
        Ok((variant, self.take_probe()?))
    }
}

impl<'de> VariantAccess<'de> for Probe<'_> {
    type Error = Error;

    fn unit_variant(self) -> Result<(), Error> {
        self.enter(Some(""), Kind::Tuple(0), "", &[]).map(drop)
    }

    fn newtype_variant_seed<T: DeserializeSeed<'de>>(self, seed: T) -> Result<T::Value, Error> {
        seed.deserialize(self)
    }

    fn tuple_variant<V: Visitor<'de>>(self, length: usize, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_seq(self.enter(None, Kind::Tuple(length), "", &[])?)
    }

    fn struct_variant<V: Visitor<'de>>(self, fields: &'static [&'static str], visitor: V) -> Result<V::Value, Error> {
        self.enter(None, Kind::Struct, "", fields)?.visit_struct(visitor)
    }
}

fn end_of_run() -> Error {
    Error::custom("the type is only being traced")
}

/// The number of elements of a tuple that are traced. Longer ones are arrays, whose elements are alike.
const MAX_ELEMENTS: usize = 64;
