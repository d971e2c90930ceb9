//! Views that help with stepping through a model: stories, searches, drawings, and the constants that rule actions out.

use super::CounterexampleView;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The start page, which introduces all models.
#[derive(Serialize)]
#[cfg_attr(feature = "server", derive(utoipa::ToSchema))]
pub(crate) struct StartPageView {
    /// Whether a page without a link shows the start page, instead of the model in `start` of the list of models.
    pub(crate) is_default: bool,
    /// The models with scripts in the order of their first scripts, then the other models, then the clusters.
    pub(crate) models: Vec<StartPageRow>,
}

/// A model on the start page.
#[derive(Serialize)]
#[cfg_attr(feature = "server", derive(utoipa::ToSchema))]
pub(crate) struct StartPageRow {
    /// The name of the model.
    pub(crate) name: &'static str,
    /// Description of the model.
    pub(crate) about: &'static str,
    /// Whether it is the cluster of a system: real code, explored as a model.
    pub(crate) cluster: bool,
    /// Changes to the first bound that suit stepping by hand, as `--set KEY=VALUE` takes them.
    pub(crate) stepping: BTreeMap<String, String>,
    /// The first story; null for a cluster, and for a model without stories.
    pub(crate) story: Option<StoryRow>,
}

/// The offers on the first screen of a model.
#[derive(Serialize)]
#[cfg_attr(feature = "server", derive(utoipa::ToSchema))]
pub(crate) struct StoriesView {
    /// Changes to the first bound that suit stepping by hand, as `--set KEY=VALUE` takes them.
    pub(crate) stepping: BTreeMap<String, String>,
    /// The stories, scripts first.
    pub(crate) stories: Vec<StoryRow>,
}

/// A behaviour that is worth watching.
#[derive(Serialize)]
#[cfg_attr(feature = "server", derive(utoipa::ToSchema))]
pub(crate) struct StoryRow {
    /// Identifies the story among those of its model.
    pub(crate) id: String,
    /// `script`; `failure`, which a bound expects; `mutant`; or `can`, for a path to the goal of such a property.
    pub(crate) kind: &'static str,
    /// The title.
    pub(crate) title: String,
    /// The description, which may be empty.
    pub(crate) about: String,
}

/// A story as a path through its model.
#[derive(Serialize)]
#[cfg_attr(feature = "server", derive(utoipa::ToSchema))]
pub(crate) struct StoryView {
    #[serde(flatten)]
    pub(crate) behaviour: CounterexampleView,
    /// The comments of a script, each by the number of the first step that it describes.
    pub(crate) captions: BTreeMap<usize, String>,
}

/// Query parameters for a search.
#[derive(Clone, Copy, Deserialize)]
#[cfg_attr(feature = "server", derive(utoipa::IntoParams))]
#[cfg_attr(feature = "server", into_params(parameter_in = Query))]
pub(crate) struct SearchOptions {
    /// Whether to answer at the first path, even if a shorter one may exist, and when the predicate seems to have a
    /// mistake. By default, the search for a shortest path goes on up to its limits.
    #[serde(default)]
    pub(crate) quick: bool,
    /// Whether `path` may hold a path that is not known to be a shortest one. `quick` implies this.
    #[serde(default)]
    pub(crate) any_path: bool,
    /// Whether to continue the case's last unfinished search, with new limits. If that had another start or goal, a new
    /// search begins.
    #[serde(default)]
    pub(crate) resume: bool,
}

/// The drawing of a path by Stateright's `Model::as_svg`.
#[derive(Serialize)]
#[cfg_attr(feature = "server", derive(utoipa::ToSchema))]
pub(crate) struct DrawingView {
    /// The model's SVG, unchanged; null if it has none. It may contain scripts, so show it only as an image.
    pub(crate) svg: Option<String>,
}

/// The actions that a single constant rules out at the end of a path.
#[derive(Serialize)]
#[cfg_attr(feature = "server", derive(utoipa::ToSchema))]
pub(crate) struct RuledOutView {
    /// The changes with which the path remains possible, and further actions are enabled.
    pub(crate) constants: Vec<ConstantChangeView>,
}

/// Another value of a constant.
#[derive(Serialize)]
#[cfg_attr(feature = "server", derive(utoipa::ToSchema))]
pub(crate) struct ConstantChangeView {
    /// The constant.
    pub(crate) name: &'static str,
    /// The value, as `--set` takes it.
    pub(crate) value: String,
    /// The actions that this value enables.
    pub(crate) actions: Vec<RuledOutActionView>,
}

/// An action that another value of a constant enables.
#[derive(Serialize)]
#[cfg_attr(feature = "server", derive(utoipa::ToSchema))]
pub(crate) struct RuledOutActionView {
    /// The action in words.
    pub(crate) action: String,
    /// Its kind, where the model names kinds.
    pub(crate) kind: Option<&'static str>,
    /// The process that would act.
    pub(crate) process: Option<usize>,
    /// The fault that it would be, if it is one.
    pub(crate) fault: Option<&'static str>,
}
