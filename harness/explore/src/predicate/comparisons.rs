//! Finds the places where an expression compares a part of the state with a constant.

use cel::common::ast::{CallExpr, ComprehensionExpr, Expr, IdedExpr, LiteralValue, operators};
use cel::{Context, Value};

/// A use of `==`, `!=` or `in` with a constant.
pub(super) struct Comparison {
    /// The text of the other operand.
    pub(super) subject: String,
    /// Whether the constant is sought among the members of the subject.
    pub(super) is_membership: bool,
    /// The way from the variables to the values that the constant is compared with.
    pub(super) path: Path,
    pub(super) constant: Value,
}

pub(super) type Path = Vec<Selector>;

/// A step from a value to some of its parts.
#[derive(Clone, PartialEq, Eq)]
pub(super) enum Selector {
    Field(String),
    Index(usize),
    /// Each item of a list, or each key of a map.
    Members,
    /// Each item of a list, or each value of a map.
    AnyIndex,
    /// The result of `size`, of which only the type is known.
    Size,
}

/// Returns the comparisons of an expression. Those whose other operand is computed are left out, except for sizes.
pub(super) fn comparisons(expression: &IdedExpr, context: &Context<'_, '_>) -> Vec<Comparison> {
    let mut found = Vec::new();
    visit(expression, &Scope::default(), context, &mut found);
    found
}

fn visit(part: &IdedExpr, scope: &Scope, context: &Context<'_, '_>, found: &mut Vec<Comparison>) {
    match &part.expr {
        Expr::Call(call) => {
            found.extend(comparisons_of_call(call, scope, context));
            for operand in call.target.as_deref().into_iter().chain(&call.args) {
                visit(operand, scope, context, found);
            }
        }
        Expr::Comprehension(parts) => {
            visit(&parts.iter_range, scope, context, found);
            visit(&parts.loop_step, &scope.inside(parts), context, found);
        }
        Expr::List(list) => {
            for element in &list.elements {
                visit(element, scope, context, found);
            }
        }
        Expr::Select(select) => visit(&select.operand, scope, context, found),
        _ => {}
    }
}

fn comparisons_of_call(call: &CallExpr, scope: &Scope, context: &Context<'_, '_>) -> Vec<Comparison> {
    let [left, right] = call.args.as_slice() else { return Vec::new() };
    let comparison = |subject: &IdedExpr, constant: &IdedExpr, is_membership: bool| {
        let path = if is_membership { scope.members(subject) } else { scope.path(subject) }?;
        // The context has no variables, so only a constant has a value.
        let constant = context.resolve(constant).ok()?;
        Some(Comparison { subject: text(subject), is_membership, path, constant })
    };
    // A name such as `int` is a type, not a part of the state.
    let equality = |subject: &IdedExpr, constant: &IdedExpr| match constant.expr {
        Expr::Ident(_) => None,
        _ => comparison(subject, constant, false),
    };

    match (call.func_name.as_str(), &right.expr) {
        (operators::EQUALS | operators::NOT_EQUALS, _) => {
            equality(left, right).or_else(|| equality(right, left)).into_iter().collect()
        }
        (operators::IN, Expr::List(list)) => list.elements.iter().filter_map(|item| equality(left, item)).collect(),
        (operators::IN, _) => comparison(right, left, true).into_iter().collect(),
        _ => Vec::new(),
    }
}

/// The variables of the enclosing macros, innermost last.
#[derive(Clone, Default)]
struct Scope(Vec<Binding>);

#[derive(Clone)]
struct Binding {
    name: String,
    /// The values that the variable takes, if they are parts of the state.
    path: Option<Path>,
}

impl Scope {
    /// Returns the scope within a macro.
    fn inside(&self, parts: &ComprehensionExpr) -> Self {
        let mut scope = self.clone();
        scope.0.push(Binding { name: parts.accu_var.clone(), path: None });
        scope.0.push(Binding { name: parts.iter_var.clone(), path: self.members(&parts.iter_range) });
        scope
    }

    /// Returns the path to all values that an expression can have. Filters are ignored, so there may be more.
    fn path(&self, part: &IdedExpr) -> Option<Path> {
        match &part.expr {
            Expr::Ident(name) => match self.0.iter().rfind(|binding| binding.name == *name) {
                Some(binding) => binding.path.clone(),
                None => Some(vec![Selector::Field(name.clone())]),
            },
            Expr::Select(select) if !select.test => {
                Some(extended(self.path(&select.operand)?, Selector::Field(select.field.clone())))
            }
            Expr::Call(call) if call.func_name == "size" => Some(vec![Selector::Size]),
            Expr::Call(call) if call.func_name == operators::INDEX => {
                let [container, index] = call.args.as_slice() else { return None };
                if matches!(container.expr, Expr::Comprehension(_)) {
                    return self.members(container);
                }
                let selector = match &index.expr {
                    Expr::Literal(LiteralValue::String(name)) => Selector::Field(name.inner().to_owned()),
                    Expr::Literal(LiteralValue::Int(index)) => Selector::Index(usize::try_from(*index.inner()).ok()?),
                    _ => Selector::AnyIndex,
                };
                Some(extended(self.path(container)?, selector))
            }
            _ => None,
        }
    }

    /// Returns the path to the members of a list or a map.
    fn members(&self, part: &IdedExpr) -> Option<Path> {
        match &part.expr {
            Expr::Comprehension(parts) => self.inside(parts).path(appended(&parts.loop_step)?),
            _ => Some(extended(self.path(part)?, Selector::Members)),
        }
    }
}

fn extended(mut path: Path, selector: Selector) -> Path {
    path.push(selector);
    path
}

/// Returns the item that `map` or `filter` appends. Their step is `result + [item]`, perhaps under a condition.
fn appended(step: &IdedExpr) -> Option<&IdedExpr> {
    let Expr::Call(call) = &step.expr else { return None };
    let second = call.args.get(1)?;
    match (call.func_name.as_str(), &second.expr) {
        (operators::CONDITIONAL, _) => appended(second),
        (operators::ADD, Expr::List(list)) => list.elements.first(),
        _ => None,
    }
}

/// Returns the text of an operand, with dots for its computed parts.
fn text(part: &IdedExpr) -> String {
    match &part.expr {
        Expr::Ident(name) => name.clone(),
        Expr::Select(select) => format!("{}.{}", text(&select.operand), select.field),
        Expr::Literal(LiteralValue::String(name)) => format!("{:?}", name.inner()),
        Expr::Literal(LiteralValue::Int(index)) => index.inner().to_string(),
        Expr::Call(call) => match (call.func_name.as_str(), call.target.as_deref(), call.args.as_slice()) {
            (operators::INDEX, None, [container, index]) => format!("{}[{}]", text(container), text(index)),
            ("size", Some(operand), []) | ("size", None, [operand]) => format!("size({})", text(operand)),
            _ => "…".to_owned(),
        },
        Expr::Comprehension(parts) => {
            let item = appended(&parts.loop_step).map(|item| &item.expr);
            let is_filter = matches!(item, Some(Expr::Ident(name)) if *name == parts.iter_var);
            format!("{}.{}(…)", text(&parts.iter_range), if is_filter { "filter" } else { "map" })
        }
        _ => "…".to_owned(),
    }
}
