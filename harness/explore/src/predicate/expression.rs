//! Names that an expression uses, and limits on its cost.

use cel::common::ast::{EntryExpr, Expr, IdedEntryExpr, IdedExpr, LiteralValue, operators};
use cel::{Context, Env, ExecutionError};
use proofmark_registry::InputError;
use std::collections::BTreeSet;
use std::sync::Arc;

/// The names and loops that an expression uses.
#[derive(Default)]
pub(super) struct Expression {
    /// The free variables.
    pub(super) variables: BTreeSet<String>,
    /// The variables that are also names of types.
    pub(super) types: BTreeSet<String>,
    /// The fields accessed as `state.name` or `state["name"]`, except in tests for their presence.
    pub(super) fields: BTreeSet<String>,
    /// Whether it tests for the presence of a field, as `has(state.name)` does.
    pub(super) tests_fields: bool,
    /// The properties that are accessed.
    pub(super) properties: BTreeSet<String>,
    /// The variables that the enclosing macros bind.
    bound: Vec<String>,
    /// Number of macros that loop over a list (`all`, `exists`, `map`, …), and the depth of their nesting.
    loops: usize,
    deepest: usize,
    /// Number of operations within such loops that can make a value grow.
    grows: usize,
}

impl Expression {
    /// Reads an expression.
    ///
    /// # Errors
    /// If it calls a function that `environment` does not have, or can take all time or memory: nothing stops an
    /// evaluation that has begun.
    pub(super) fn of(expression: &IdedExpr, environment: &Arc<Env>) -> Result<Self, String> {
        let mut read = Self::default();
        read.add(expression, 0, &Library(environment))?;
        read.is_bounded()?;
        Ok(read)
    }

    fn add(&mut self, part: &IdedExpr, depth: usize, library: &Library<'_>) -> Result<(), String> {
        let within = usize::from(depth > 0);
        self.add_member(part);
        if let Some(path) = path(part) {
            // A leading dot passes over the variables of macros.
            let name = path.trim_start_matches('.').split('.').next().unwrap_or_default();
            if !self.bound.iter().any(|bound| bound == name) {
                self.variables.insert(name.to_owned());
                self.types.extend(library.has(&path).then(|| name.to_owned()));
            }
            return Ok(());
        }
        match &part.expr {
            Expr::Call(call) => {
                self.grows += within * usize::from(call.func_name == operators::ADD);
                if let Some(target) =
                    call.target.as_ref().filter(|target| !library.has_function(target, &call.func_name))
                {
                    self.add(target, depth, library)?;
                }
                library.check(call.target.as_deref(), &call.func_name)?;
                call.args.iter().try_for_each(|argument| self.add(argument, depth, library))
            }
            Expr::Comprehension(parts) => {
                self.loops += 1;
                self.deepest = self.deepest.max(depth + 1);
                for outside in [&parts.iter_range, &parts.accu_init] {
                    self.add(outside, depth, library)?;
                }
                let bound = self.bound.len();
                self.bound.extend([parts.iter_var.clone(), parts.accu_var.clone()]);
                self.bound.extend(parts.iter_var2.clone());
                for inside in [&parts.loop_cond, &parts.loop_step, &parts.result] {
                    self.add(inside, depth + 1, library)?;
                }
                self.bound.truncate(bound);
                Ok(())
            }
            Expr::List(list) => {
                self.grows += within * list.elements.len();
                list.elements.iter().try_for_each(|element| self.add(element, depth, library))
            }
            Expr::Map(map) => self.entries(&map.entries, depth, library),
            Expr::Struct(parts) => self.entries(&parts.entries, depth, library),
            Expr::Select(select) => self.add(&select.operand, depth, library),
            Expr::Ident(_) | Expr::Literal(_) | Expr::Unspecified => Ok(()),
        }
    }

    /// Records the field or property that an expression accesses by a literal name.
    fn add_member(&mut self, part: &IdedExpr) {
        let (of, name) = match &part.expr {
            Expr::Select(select) if !select.test => (&*select.operand, select.field.as_str()),
            Expr::Select(select) => {
                self.tests_fields |= matches!(&select.operand.expr, Expr::Ident(variable) if variable == "state");
                return self.add_member(&select.operand);
            }
            Expr::Call(call) if call.func_name == operators::INDEX => match call.args.as_slice() {
                [of, IdedExpr { expr: Expr::Literal(LiteralValue::String(name)), .. }] => (of, name.inner()),
                _ => return,
            },
            _ => return,
        };
        match &of.expr {
            Expr::Ident(variable) if self.bound.iter().any(|bound| bound == variable) => {}
            Expr::Ident(variable) if variable == "state" => {
                self.fields.insert(name.to_owned());
            }
            Expr::Ident(variable) if variable == "properties" => {
                self.properties.insert(name.to_owned());
            }
            // `state.votes.yes` is read as one name.
            Expr::Select(_) => self.add_member(of),
            _ => {}
        }
    }

    fn entries(&mut self, entries: &[IdedEntryExpr], depth: usize, library: &Library<'_>) -> Result<(), String> {
        self.grows += usize::from(depth > 0) * 2 * entries.len();
        for entry in entries {
            match &entry.expr {
                EntryExpr::StructField(field) => self.add(&field.value, depth, library)?,
                EntryExpr::MapEntry(entry) => {
                    self.add(&entry.key, depth, library)?;
                    self.add(&entry.value, depth, library)?;
                }
            }
        }
        Ok(())
    }

    fn is_bounded(&self) -> Result<(), String> {
        if self.loops > MAX_LOOPS || self.deepest > DEEPEST_LOOP {
            return Err(format!(
                "a predicate can loop over at most {MAX_LOOPS} lists, nested at most {DEEPEST_LOOP} deep; this one has {} \
                 loops, nested {} deep",
                self.loops, self.deepest
            ));
        }
        // `map`, `filter` and `exists_one` are themselves written with a sum and a list of one.
        if self.grows > MAX_GROWTH + 2 * self.loops {
            return Err(
                "a predicate may not build large values in a loop over a list: leave out `+` and lists".to_owned()
            );
        }
        Ok(())
    }
}

/// Returns a qualified name such as `a.b.c`, or `None` for any other expression.
fn path(part: &IdedExpr) -> Option<String> {
    match &part.expr {
        Expr::Ident(name) => Some(name.clone()),
        // `has(a.b)` asks whether there is a field.
        Expr::Select(select) => Some(format!("{}.{}", path(&select.operand)?, select.field)),
        _ => None,
    }
}

/// The functions and types of an environment.
struct Library<'a>(&'a Arc<Env>);

impl Library<'_> {
    /// Returns whether all names in an expression without variables are defined. Other errors, such as missing
    /// arguments, are ignored.
    fn has(&self, expression: &str) -> bool {
        let Ok(program) = self.0.compile(expression) else { return false };
        let value = program.execute(&Context::with_env(Arc::clone(self.0)));
        !matches!(value, Err(ExecutionError::UndeclaredReference(_)))
    }

    /// Whether a method's target is no value but a part of the function's name, as in `optional.of(1)`.
    fn has_function(&self, target: &IdedExpr, name: &str) -> bool {
        path(target).is_some_and(|path| self.has(&format!("{path}.{name}()")))
    }

    /// Rejects a call of an unknown function, or a call in the wrong form.
    fn check(&self, target: Option<&IdedExpr>, name: &str) -> Result<(), String> {
        // Operators are functions whose names nobody can write.
        let is_operator = !name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_');
        let is_known = || match target {
            None => self.has(&format!("{name}()")),
            Some(target) => self.has(&format!("''.{name}()")) || self.has_function(target, name),
        };
        if is_operator || is_known() {
            return Ok(());
        }
        let names =
            FUNCTIONS.map(|usage| usage.split('(').next().and_then(|call| call.rsplit('.').next()).unwrap_or(usage));
        match names.iter().position(|known| *known == name) {
            Some(_) if is_omitted(name) => {
                Err(format!("`explore!` omits `{name}` to build faster; a program with `proofmark-harness` has it"))
            }
            Some(at) => Err(format!("call `{name}` as in `{}`", FUNCTIONS[at])),
            None => Err(InputError::unknown("CEL function", name, names.into_iter()).to_string()),
        }
    }
}

/// Returns whether this build lacks one of the [`FUNCTIONS`], because it concerns times or regular expressions.
fn is_omitted(function: &str) -> bool {
    !cfg!(feature = "server")
        && (["matches", "duration", "timestamp"].contains(&function) || function.starts_with("get"))
}

/// The macros and functions of CEL's language definition.
const FUNCTIONS: [&str; 31] = [
    "size(list)",
    "list.all(x, x > 0)",
    "list.exists(x, x > 0)",
    "list.exists_one(x, x > 0)",
    "list.filter(x, x > 0)",
    "list.map(x, x + 1)",
    "has(record.field)",
    "text.contains(\"part\")",
    "text.startsWith(\"part\")",
    "text.endsWith(\"part\")",
    "text.matches(\"^[a-z]+$\")",
    "int(\"1\")",
    "uint(1)",
    "double(1)",
    "string(1)",
    "bool(\"true\")",
    "bytes(\"text\")",
    "type(1)",
    "dyn(1)",
    "duration(\"90s\")",
    "timestamp(\"2026-01-02T03:04:05Z\")",
    "time.getFullYear()",
    "time.getMonth()",
    "time.getDayOfYear()",
    "time.getDayOfMonth()",
    "time.getDate()",
    "time.getDayOfWeek()",
    "time.getHours()",
    "time.getMinutes()",
    "time.getSeconds()",
    "time.getMilliseconds()",
];

const MAX_LOOPS: usize = 6;
const DEEPEST_LOOP: usize = 2;
const MAX_GROWTH: usize = 4;
