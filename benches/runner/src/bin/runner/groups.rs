//! Groups of measurements that can be compared with each other.

use proofmark_bench_runner::{Json, Measurement};

/// The subjects that were measured with the same bench, parameters and metric. There is at least one.
pub struct Group<'a> {
    pub members: Vec<&'a Measurement>,
    /// The number of earlier groups of the same case.
    repetition: usize,
}

/// Groups measurements in their order. A subject that is measured again starts a new group.
pub fn of(measurements: &[Measurement]) -> Vec<Group<'_>> {
    let mut groups: Vec<Group<'_>> = Vec::new();
    for measurement in measurements {
        let repetition = groups.iter().filter(|group| group.is_case_of(measurement)).count();
        let has_room =
            |group: &&mut Group<'_>| group.is_case_of(measurement) && group.find(&measurement.subject).is_none();
        match groups.iter_mut().find(has_room) {
            Some(group) => group.members.push(measurement),
            None => groups.push(Group { members: vec![measurement], repetition }),
        }
    }
    groups
}

impl<'a> Group<'a> {
    pub fn first(&self) -> &'a Measurement {
        self.members[0]
    }

    fn is_case_of(&self, other: &Measurement) -> bool {
        let first = self.first();
        (&first.bench, &first.params, &first.metric) == (&other.bench, &other.params, &other.metric)
    }

    /// Returns whether `other` is the same group in another run.
    pub fn matches(&self, other: &Group<'_>) -> bool {
        self.is_case_of(other.first()) && self.repetition == other.repetition
    }

    pub fn find(&self, subject: &str) -> Option<&'a Measurement> {
        self.members.iter().copied().find(|member| member.subject == subject)
    }

    /// Returns the subject to which ratios refer: the default search of a test, or else the plain `proofmark`, or else
    /// the first of ours.
    pub fn main(&self) -> Option<&'a Measurement> {
        let preferred = self.find(OURS_AS_A_TEST).or_else(|| self.find(OURS));
        preferred.or_else(|| self.members.iter().copied().find(|member| is_ours(member)))
    }

    /// Returns the peers that finished, the best one first.
    pub fn peers(&self) -> Vec<&'a Measurement> {
        let mut peers = self.members.clone();
        peers.retain(|member| !is_ours(member) && member.stopped.is_none());
        peers.sort_by(|one, other| Cost::of(one).median.total_cmp(&Cost::of(other).median));
        peers
    }

    /// Returns our main subject and the best peer, if both have finished.
    pub fn rivals(&self) -> Option<(&'a Measurement, &'a Measurement)> {
        let ours = self.main().filter(|ours| ours.stopped.is_none())?;
        Some((ours, *self.peers().first()?))
    }

    /// Returns the highest value of any run, or a positive number if all are zero.
    pub fn scale(&self) -> f64 {
        self.members.iter().map(|member| member.high).fold(f64::MIN_POSITIVE, f64::max)
    }

    /// Returns the parameters as `name = value, …`.
    pub fn params(&self) -> String {
        self.params_without("")
    }

    /// Returns the parameters except for one.
    pub fn params_without(&self, omitted: &str) -> String {
        let pair = |(name, value): (&String, &Json)| match value {
            Json::String(text) => format!("{name} = {text}"),
            value => format!("{name} = {value}"),
        };
        let params = self.first().params.as_object().into_iter().flatten();
        params.filter(|(name, _)| *name != omitted).map(pair).collect::<Vec<_>>().join(", ")
    }

    pub fn title(&self) -> String {
        let (Measurement { bench, metric, .. }, params) = (self.first(), self.params());
        if params.is_empty() { format!("{bench}, {metric}") } else { format!("{bench} ({params}), {metric}") }
    }

    pub fn direction(&self) -> &'static str {
        if self.first().is_higher_better() { "more is better" } else { "less is better" }
    }
}

/// A measurement on a scale where less is better: a rate becomes its reciprocal.
#[derive(Clone, Copy)]
pub struct Cost {
    pub low: f64,
    pub median: f64,
    pub high: f64,
}

impl Cost {
    pub fn of(measurement: &Measurement) -> Self {
        let Measurement { low, median, high, .. } = *measurement;
        if measurement.is_higher_better() {
            Self { low: high.recip(), median: median.recip(), high: low.recip() }
        } else {
            Self { low, median, high }
        }
    }

    /// Divides by a peer's cost, with the widest range that the runs allow. Returns `None` if a run of the peer was 0.
    pub fn relative_to(self, peer: Self) -> Option<Self> {
        let ratio = Self { low: self.low / peer.high, median: self.median / peer.median, high: self.high / peer.low };
        (peer.low.is_normal() && peer.high.is_normal()).then_some(ratio)
    }
}

/// Returns how many times as good as `other` our subject is, if neither is zero.
pub fn lead(ours: &Measurement, other: &Measurement) -> Option<f64> {
    Some(Cost::of(other).median / Cost::of(ours).median).filter(|lead| lead.is_normal())
}

/// Returns the position of a lead on the logarithmic axis of the templates, from -1 at 1/16 to 1 at 16.
pub fn axis_position(lead: f64) -> f64 {
    lead.log(16.0).clamp(-1.0, 1.0)
}

pub fn is_ours(measurement: &Measurement) -> bool {
    measurement.subject.starts_with(OURS)
}

const OURS: &str = "proofmark";
const OURS_AS_A_TEST: &str = "proofmark, as a test";
