//! Writes types and signatures in Rust's syntax, without what callers cannot notice: the names of parameters, the order
//! of bounds, and the path by which the source names a type.

use crate::crates::{Crates, Key};
use rustdoc_types::{
    AssocItemConstraintKind, Function, FunctionSignature, GenericArg, GenericArgs, GenericBound, GenericParamDef,
    GenericParamDefKind, Generics, Id, Item, Path, PreciseCapturingArg, Term, TraitBoundModifier, Type, WherePredicate,
};
use std::collections::BTreeMap;

/// The context in which the parts of one item are written.
#[derive(Clone, Copy)]
pub(crate) struct Syntax<'a> {
    pub(crate) crates: &'a Crates,
    /// The path under which each public item is listed.
    pub(crate) names: &'a BTreeMap<Key, &'a str>,
    /// The item or `impl` block.
    pub(crate) at: Key,
    /// The path under which it is listed.
    pub(crate) owner: &'a str,
}

impl<'a> Syntax<'a> {
    pub(crate) fn item(self, id: Id) -> &'a Item {
        self.crates.item(self.at.with(id))
    }

    /// Returns the name of a type or trait that the source calls `written`.
    ///
    /// Those of other libraries have no path, because rustdoc knows only the private one of their definition.
    pub(crate) fn name(self, id: Id, written: &str) -> String {
        let key = self.at.with(id);
        if let Some(path) = self.crates.definition(key).and_then(|key| self.names.get(&key)) {
            let own = self.owner.split("::").next().and_then(|name| path.strip_prefix(name)?.strip_prefix("::"));
            return own.map_or_else(|| (*path).to_owned(), |rest| format!("crate::{rest}"));
        }
        match self.crates.summary(key).map(|summary| summary.path.as_slice()) {
            Some([library, .., name]) if library != "core" && ["Error", "Result"].contains(&name.as_str()) => {
                format!("{library}::{name}")
            }
            Some([.., name]) => name.clone(),
            _ => written.to_owned(),
        }
    }

    pub(crate) fn path(self, path: &Path) -> String {
        self.name(path.id, &path.path) + &self.arguments(path.args.as_deref())
    }

    pub(crate) fn ty(self, ty: &Type) -> String {
        match ty {
            Type::ResolvedPath(path) => self.path(path),
            Type::Generic(name) | Type::Primitive(name) => name.clone(),
            Type::DynTrait(object) => {
                let traits = object.traits.iter().map(|one| binder(&one.generic_params) + &self.path(&one.trait_));
                format!("dyn {}", sum(traits.chain(object.lifetime.clone())))
            }
            Type::FunctionPointer(pointer) => {
                format!("{}fn{}", binder(&pointer.generic_params), self.signature(&pointer.sig))
            }
            Type::Tuple(types) if types.len() == 1 => format!("({},)", self.ty(&types[0])),
            Type::Tuple(types) => format!("({})", list(types.iter().map(|ty| self.ty(ty)))),
            Type::Slice(element) => format!("[{}]", self.ty(element)),
            Type::Array { type_, len } => format!("[{}; {len}]", self.ty(type_)),
            Type::Pat { type_, .. } => self.ty(type_),
            Type::ImplTrait(bounds) => format!("impl {}", self.bounds(bounds)),
            Type::Infer => "_".to_owned(),
            Type::RawPointer { is_mutable, type_ } => {
                format!("*{} {}", if *is_mutable { "mut" } else { "const" }, self.ty(type_))
            }
            Type::BorrowedRef { lifetime, is_mutable, type_ } => {
                let lifetime = lifetime.as_ref().map(|name| format!("{name} ")).unwrap_or_default();
                format!("&{lifetime}{}{}", if *is_mutable { "mut " } else { "" }, self.ty(type_))
            }
            Type::QualifiedPath { name, args, self_type, .. } => {
                format!("{}::{name}{}", self.ty(self_type), self.arguments(args.as_deref()))
            }
        }
    }

    pub(crate) fn function(self, name: &str, function: &Function) -> String {
        let keyword = if function.header.is_async { "async fn" } else { "fn" };
        let start = format!("{keyword} {name}");
        format!("{}{}{}", start.trim_end(), self.generics(&function.generics), self.signature(&function.sig))
    }

    fn signature(self, signature: &FunctionSignature) -> String {
        let inputs = signature.inputs.iter().map(|(name, ty)| match (name.as_str(), self.ty(ty)) {
            ("self", ty) => ty.replace("Self", "self"),
            (_, ty) => ty,
        });
        format!("({}){}", list(inputs), self.output(signature.output.as_ref()))
    }

    fn output(self, ty: Option<&Type>) -> String {
        ty.map(|ty| format!(" -> {}", self.ty(ty))).unwrap_or_default()
    }

    /// Returns the parameters, followed by all their bounds, wherever the source states them.
    pub(crate) fn generics(self, generics: &Generics) -> String {
        let (mut parameters, mut conditions) = (Vec::new(), BTreeMap::<String, Vec<String>>::new());
        let mut require = |subject: String, bounds: Vec<String>| conditions.entry(subject).or_default().extend(bounds);
        for GenericParamDef { name, kind } in &generics.params {
            match kind {
                GenericParamDefKind::Lifetime { outlives } => {
                    parameters.push(name.clone());
                    require(name.clone(), outlives.clone());
                }
                // An argument's `impl Trait`.
                GenericParamDefKind::Type { is_synthetic: true, .. } => {}
                GenericParamDefKind::Type { bounds, default, .. } => {
                    parameters.push(default.as_ref().map_or(name.clone(), |ty| format!("{name} = {}", self.ty(ty))));
                    require(name.clone(), bounds.iter().map(|bound| self.bound(bound)).collect());
                }
                GenericParamDefKind::Const { type_, default } => {
                    let default = default.as_ref().map(|value| format!(" = {value}")).unwrap_or_default();
                    parameters.push(format!("const {name}: {}{default}", self.ty(type_)));
                }
            }
        }
        for predicate in &generics.where_predicates {
            match predicate {
                WherePredicate::BoundPredicate { type_, bounds, generic_params } => require(
                    binder(generic_params) + &self.ty(type_),
                    bounds.iter().map(|bound| self.bound(bound)).collect(),
                ),
                WherePredicate::LifetimePredicate { lifetime, outlives } => require(lifetime.clone(), outlives.clone()),
                WherePredicate::EqPredicate { lhs, rhs } => require(self.ty(lhs), vec![self.term(rhs)]),
            }
        }
        let mut with_bounds = |subject: String| match conditions.remove(&subject).filter(|bounds| !bounds.is_empty()) {
            Some(bounds) => format!("{subject}: {}", sum(bounds.into_iter())),
            None => subject,
        };
        let mut parts: Vec<_> = parameters.into_iter().map(&mut with_bounds).collect();
        conditions.retain(|_, bounds| !bounds.is_empty());
        parts.extend(conditions.into_iter().map(|(ty, bounds)| format!("where {ty}: {}", sum(bounds.into_iter()))));
        angled(parts.into_iter())
    }

    /// Returns a colon and the bounds, if there are any.
    pub(crate) fn bounded(self, bounds: &[GenericBound]) -> String {
        if bounds.is_empty() { String::new() } else { format!(": {}", self.bounds(bounds)) }
    }

    fn bounds(self, bounds: &[GenericBound]) -> String {
        sum(bounds.iter().map(|bound| self.bound(bound)))
    }

    fn bound(self, bound: &GenericBound) -> String {
        match bound {
            GenericBound::TraitBound { trait_, generic_params, modifier } => {
                let maybe = if *modifier == TraitBoundModifier::Maybe { "?" } else { "" };
                format!("{}{maybe}{}", binder(generic_params), self.path(trait_))
            }
            GenericBound::Outlives(lifetime) => lifetime.clone(),
            GenericBound::Use(captured) => {
                let name =
                    |(PreciseCapturingArg::Lifetime(name) | PreciseCapturingArg::Param(name)): &_| String::clone(name);
                format!("use<{}>", list(captured.iter().map(name)))
            }
        }
    }

    fn arguments(self, arguments: Option<&GenericArgs>) -> String {
        match arguments {
            None => String::new(),
            Some(GenericArgs::ReturnTypeNotation) => "(..)".to_owned(),
            Some(GenericArgs::Parenthesized { inputs, output }) => {
                format!("({}){}", list(inputs.iter().map(|ty| self.ty(ty))), self.output(output.as_ref()))
            }
            Some(GenericArgs::AngleBracketed { args, constraints }) => {
                let args = args.iter().filter_map(|argument| match argument {
                    GenericArg::Lifetime(name) => (name != "'_").then(|| name.clone()),
                    GenericArg::Type(ty) => Some(self.ty(ty)),
                    GenericArg::Const(constant) => Some(constant.expr.clone()),
                    GenericArg::Infer => Some("_".to_owned()),
                });
                angled(args.chain(constraints.iter().map(|constraint| match &constraint.binding {
                    AssocItemConstraintKind::Equality(term) => format!("{} = {}", constraint.name, self.term(term)),
                    AssocItemConstraintKind::Constraint(bounds) => constraint.name.clone() + &self.bounded(bounds),
                })))
            }
        }
    }

    fn term(self, term: &Term) -> String {
        match term {
            Term::Type(ty) => self.ty(ty),
            Term::Constant(constant) => constant.expr.clone(),
        }
    }
}

fn binder(parameters: &[GenericParamDef]) -> String {
    let names = angled(parameters.iter().map(|parameter| parameter.name.clone()));
    if names.is_empty() { names } else { format!("for{names} ") }
}

fn list(parts: impl Iterator<Item = String>) -> String {
    parts.collect::<Vec<_>>().join(", ")
}

fn angled(parts: impl Iterator<Item = String>) -> String {
    let parts = list(parts);
    if parts.is_empty() { parts } else { format!("<{parts}>") }
}

fn sum(parts: impl Iterator<Item = String>) -> String {
    let mut parts: Vec<_> = parts.collect();
    parts.sort();
    parts.join(" + ")
}
