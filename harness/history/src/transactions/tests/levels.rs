//! Tests the levels, their names and the options with small histories.

use super::super::Consistency::{
    self, Causal, MonotonicAtomicView, ReadAtomic, ReadCommitted, ReadUncommitted, RepeatableRead, Serializable,
    SnapshotIsolation, StrictSerializable, StrongSessionSerializable, StrongSessionSnapshotIsolation,
    StrongSnapshotIsolation,
};
use super::super::Workload::{self, ListAppend, RwRegister};
use super::super::{Options, check};
use super::{check_text, names, parse, survey};
use crate::{Limits, RecordedHistory, Validity};

const BOTH: &[Workload] = &[ListAppend, RwRegister];
const LISTS: &[Workload] = &[ListAppend];
const REGISTERS: &[Workload] = &[RwRegister];

/// Each history with the weakest levels that it violates, and its anomaly at the first of them.
const ANOMALIES: &[(&[Workload], &str, &[Consistency], &str)] = &[
    (BOTH, "wx=1 | rx=2", &[ReadUncommitted], "unwritten-value"),
    (LISTS, "wx=1 | rx=1,1", &[ReadUncommitted], "duplicate-element"),
    (BOTH, "fail wx=1 | rx=1", &[ReadCommitted], "G1a"),
    (LISTS, "fail wx=1 | wx=2 | rx=1,2 | rx=2", &[ReadCommitted], "G1a"),
    (LISTS, "fail wx=1 | wx=2 | wx=1 | rx=1,2 | rx=2,1", &[ReadCommitted], "incompatible-order"),
    (BOTH, "wx=1 wx=2 | rx=1", &[ReadCommitted], "G1b"),
    (BOTH, "wx=1 rx=", &[ReadUncommitted], "internal"),
    (BOTH, "rx=1 wx=1", &[ReadUncommitted], "internal"),
    (BOTH, "wx=1 | rx= rx=1", &[ReadAtomic], "internal"),
    (LISTS, "wx=1 | wx=2 | rx=1,2 | rx=2,1", &[ReadUncommitted], "incompatible-order"),
    (LISTS, "wx=1 wx=2 | rx=2", &[ReadUncommitted], "incompatible-order"),
    (LISTS, "wx=1 wy=1 | wx=2 wy=2 | rx=1,2 ry=2,1", &[ReadUncommitted], "G0"),
    (BOTH, "wx=1 ry=2 | wy=2 rx=1", &[ReadCommitted], "G1c"),
    (BOTH, "wx=1 wy=1 | rx=1 ry=", &[MonotonicAtomicView], "fractured-read"),
    (BOTH, "wx=1 wy=1 | ry= rx=1 ry=", &[MonotonicAtomicView], "fractured-read"),
    (BOTH, "wx=1 | rx=1 rx=", &[MonotonicAtomicView], "fractured-read"),
    (LISTS, "wx=1 wy=1 | wy=2 | ry=1,2 rx=", &[MonotonicAtomicView], "fractured-read"),
    (REGISTERS, "wx=1 | wx=2 | rx=1 rx=1 rx=2 rx=1", &[MonotonicAtomicView], "fractured-read"),
    (REGISTERS, "wx=1 wy=1 | rx=1 wx=2 wy=2 | rx=2 ry=1", &[MonotonicAtomicView], "fractured-read"),
    (BOTH, "wx=1 wy=1 | rx= ry=1", &[ReadAtomic], "fractured-read"),
    (BOTH, "info wx=1 wy=1 | rx= ry=1", &[ReadAtomic], "fractured-read"),
    (LISTS, "wx=1 wy=1 | wy=2 | rx= ry=1,2", &[ReadAtomic], "fractured-read"),
    (REGISTERS, "wx=1 wy=1 | wx=2 wy=2 | rx=1 ry=2", &[ReadAtomic], "fractured-read"),
    (BOTH, "wx=1 | rx=1 wy=1 | rx= ry=1", &[Causal, SnapshotIsolation, RepeatableRead], "causality-violation"),
    (REGISTERS, "same wx=5 ; same wx=6 ; same rx=5", &[Causal], "causality-violation"),
    (BOTH, "same wx=1 ; same rx=", &[Causal], "causality-violation"),
    (REGISTERS, "wx=1 | wx=2 ; same rx=1 ; same rx=2 ; same rx=1", &[Causal], "causality-violation"),
    (LISTS, "same wx=1 ; same wx=2 ; rx=2,1", &[Causal], "G0-process"),
    (BOTH, "rx= wx=1 | rx= wx=2", &[SnapshotIsolation, RepeatableRead], "lost-update"),
    (BOTH, "wx=1 | wy=1 | rx=1 ry= | rx= ry=1", &[SnapshotIsolation, RepeatableRead], "G-nonadjacent"),
    (BOTH, "rx= wy=1 | ry= wx=1", &[RepeatableRead], "G2-item"),
    // Fekete, O'Neil and O'Neil, *A read-only transaction anomaly under snapshot isolation* (2004).
    (BOTH, "ry= wy=1 | rx= ry= wx=1 | rx= ry=1", &[RepeatableRead], "G2-item"),
    (LISTS, "same wx=1 | wy=1 | rx= ry=1 ; same ry=", &[StrongSessionSnapshotIsolation], "G-nonadjacent-process"),
    (BOTH, "same wx=1 | rx= wy=1 ; same ry=", &[StrongSessionSerializable, StrongSnapshotIsolation], "G2-item-process"),
    (BOTH, "wx=1 ; rx=", &[StrongSnapshotIsolation], "G-single-realtime"),
    (BOTH, "rx=1 ; info wx=1", &[StrongSnapshotIsolation], "G1c-realtime"),
    (LISTS, "wx=1 ; wx=2 ; rx=2,1", &[StrongSnapshotIsolation], "G0-realtime"),
    (REGISTERS, "wx=1 ; wx=2 ; rx=1", &[StrongSnapshotIsolation], "G-single-realtime"),
    (REGISTERS, "wx=1 ; wx=2 ; rx=1 wx=3", &[StrongSnapshotIsolation], "G-single-realtime"),
    // Write skew, but both also write a third key, in an order that nobody has read.
    (BOTH, "rx= wy=1 wz=1 | ry= wx=1 wz=2", &[SnapshotIsolation, RepeatableRead], "G-single"),
];

#[test]
fn each_anomaly_is_named_and_forbidden_from_its_levels_on() {
    let mut options = Options::default();
    options.tries_other_levels = true;
    for &(workloads, text, weakest, name) in ANOMALIES {
        for &workload in workloads {
            let found = names(&check_text(text, workload, weakest[0]));
            assert!(found.contains(&name.to_owned()), "{text}: {workload:?} {found:?}");
            for &level in Consistency::ALL {
                let survey = survey(&parse(text), workload, level, &options);
                let is_violated = weakest.iter().any(|&weakest| level.implies(weakest));
                assert_eq!(!survey.anomalies.is_empty(), is_violated, "{text}: {workload:?} {level:?} {survey:?}");
                assert_eq!(survey.violated, weakest, "{text}: {workload:?} {level:?}");
                assert_eq!(survey.satisfied.iter().any(|other| other.implies(level)), !is_violated, "{text}");
            }
        }
    }
}

#[test]
fn levels_form_a_partial_order() {
    for &one in Consistency::ALL {
        for &other in Consistency::ALL.iter().filter(|&&other| one.implies(other)) {
            assert!(one >= other);
            assert!(Consistency::ALL.iter().all(|&third| !other.implies(third) || one.implies(third)));
        }
        assert!(one.implies(one) && StrictSerializable.implies(one) && one.implies(ReadUncommitted));
    }
    let chain = [ReadCommitted, SnapshotIsolation, Serializable, StrictSerializable];
    assert!(chain.windows(2).all(|pair| pair[1].implies(pair[0])));
    for [one, other] in
        [[StrongSnapshotIsolation, Serializable], [RepeatableRead, SnapshotIsolation], [Causal, Serializable]]
    {
        assert!(!one.implies(other) && !other.implies(one));
    }
}

#[test]
fn other_names_are_accepted_and_no_hint_leads_to_a_weaker_level() {
    assert!(Consistency::ALL.iter().all(|&level| level.name().parse() == Ok(level)));
    for name in ["strong-serializable", ":PL-SS", "Strict Serializable", "STRICT_SERIALIZABLE"] {
        assert_eq!(name.parse(), Ok(StrictSerializable));
    }
    let error = |name: &str| name.parse::<Consistency>().unwrap_err();
    assert!(error("strong-read-committed").contains("check `strong-snapshot-isolation`"));
    assert!(Consistency::ALL.iter().all(|level| error("strong-serialisable").contains(level.name())));
}

#[test]
fn a_stale_read_before_a_write_is_explained_as_that() {
    let found = check_text("wx=10 ; wx=20 ; rx=10 wx=30 ; rx=30 wx=40", RwRegister, StrictSerializable).remove(0);
    assert_eq!(
        found.cycle.iter().map(|edge| edge.reason.as_str()).collect::<Vec<_>>(),
        [
            "T3 read key x as 10, and T2 wrote 20 later. Writing 20 before 10 would close the cycle \
             T2 -ww-> T1 -rt-> T2.",
            "T2 completed before T3 was invoked."
        ]
    );
}

#[test]
fn linearizable_keys_forbid_stale_reads_but_do_not_order_different_keys() {
    let mut options = Options::default();
    options.linearizable_keys = true;
    for &workload in BOTH {
        let found = |text| survey(&parse(text), workload, Serializable, &options).anomalies;
        assert_eq!(
            found("wx=1 ; rx=")[0].sentences[0].text.replace("as empty", "in its initial state"),
            "T2 read key x in its initial state, but T1 wrote 1 to key x and completed before it was invoked."
                .replace("wrote", if workload == ListAppend { "appended" } else { "wrote" })
        );
        assert_eq!(names(&found("wx=1 ; wx=2 ; rx=1"))[0], "stale-read");
        if workload == ListAppend {
            assert_eq!(names(&found("wx=1 | wx=2 ; rx=1 | rx=1,2")), ["stale-read"]);
        }
        assert_eq!(names(&found("info wx=1 ; rx=1 ; rx="))[0], "stale-read");
        // The reader overlaps both writes, and sees only the second. CockroachDB allows this.
        let history = "0 :invoke :txn [[:r 1 nil] [:r 2 nil]]\n1 :invoke :txn [[:w 1 1]]\n1 :ok :txn [[:w 1 1]]\n\
                       2 :invoke :txn [[:w 2 1]]\n2 :ok :txn [[:w 2 1]]\n0 :ok :txn [[:r 1 nil] [:r 2 1]]\n";
        let history = RecordedHistory::parse(history).unwrap();
        let at = |level| check(&history, RwRegister, level, &options, &Limits::default()).unwrap().validity();
        assert_eq!([at(Serializable), at(StrictSerializable)], [Validity::Valid, Validity::Violated]);
    }
}

#[test]
fn an_accepted_anomaly_does_not_hide_another() {
    let lost_update = "wx=1 ; rx=1 wx=2 | rx=1 wx=3";
    let write_skew = "ra= wb=1 | rb= wa=1";
    for (workloads, accepted, text, other) in [
        (BOTH, "lost-update", lost_update.to_owned(), None),
        (BOTH, "lost-update", format!("{lost_update} ; wy=1 ; wy=2 ; ry=1"), Some("G-single-realtime")),
        (BOTH, "internal", "wx=1 | rx=1 rx=".to_owned(), None),
        (BOTH, "write-skew", write_skew.to_owned(), None),
        (BOTH, "G2-item", format!("{write_skew} ; wy=1 ; wy=2 ; ry=1"), Some("G-single-realtime")),
        (BOTH, "G-single-realtime", "wy=1 ; wy=2 ; ry=1".to_owned(), None),
        (BOTH, "G-single-realtime", "same wy=1 ; same wy=2 ; same ry=1".to_owned(), Some("G-single-process")),
        (BOTH, "G-single", "wx=1 wy=1 | rx= ry=1".to_owned(), None),
        (BOTH, "G1a", "fail wx=1 | rx=1 | wy=1 ; wy=2 ; ry=1".to_owned(), Some("G-single-realtime")),
        (LISTS, "G1a", "fail wx=1 | wx=2 ; rx=2,1 ; rx=".to_owned(), Some("G-single-realtime")),
        (LISTS, "G1a", "fail wx=1 | wx=2 | rx=1,2 | rx=2".to_owned(), None),
        (LISTS, "incompatible-order", "wx=1 ; wx=2 ; wx=3 ; wx=4 ; wx=5 ; rx=1,2,3 ; rx=5,4".to_owned(), None),
        (REGISTERS, "lost-update", "wx=1 wy=1 | rx= wx=2 | rx= ry=1 wx=3".to_owned(), Some("fractured-read")),
    ] {
        let mut options = Options::default();
        options.accept(accepted).unwrap();
        for &workload in workloads {
            let survey = survey(&parse(&text), workload, StrictSerializable, &options);
            assert_eq!(names(&survey.anomalies), Vec::from_iter(other), "{text}: {workload:?}");
            assert!(!survey.accepted.is_empty() && !survey.satisfied.contains(&StrictSerializable), "{text}");
        }
    }
    let mut options = Options::default();
    options.accept("G-nonadjacent").unwrap();
    let survey = survey(&parse("wx=1 ; wx=2 ; rx=1"), RwRegister, StrictSerializable, &options);
    assert!(names(&survey.anomalies) == ["G-single-realtime"] && survey.accepted.is_empty());
    assert!(Options::default().accept("lost-write").unwrap_err().contains("lost-update"));
}

#[test]
fn a_read_may_omit_its_value() {
    let text =
        "0 :invoke :txn [[:append 1 2]]\n0 :ok :txn [[:append 1 2]]\n0 :invoke :txn [[:r 1]]\n0 :ok :txn [[:r 1]]\n";
    let result =
        check(&RecordedHistory::parse(text).unwrap(), ListAppend, Causal, &Options::default(), &Limits::default())
            .unwrap();
    assert_eq!(result.anomalies[0].name, "causality-violation");
}

#[test]
fn a_result_names_its_levels_if_they_are_asked_for() {
    let text = "0 :invoke :txn [[:w 1 2]]\n0 :ok :txn [[:w 1 2]]\n1 :invoke :txn [[:r 1]]\n1 :ok :txn [[:r 1]]\n";
    let history = RecordedHistory::parse(text).unwrap();
    let mut options = Options::default();
    let levels = |options: &Options| {
        check(&history, RwRegister, ReadCommitted, options, &Limits::default()).unwrap().describe_levels()
    };
    assert_eq!(levels(&options), None);
    options.tries_other_levels = true;
    let expected = "The history satisfies strong-session-serializable, but violates strong-snapshot-isolation.";
    assert_eq!(levels(&options).unwrap(), expected);
    options.linearizable_keys = true;
    assert_eq!(levels(&options).unwrap(), "With linearizable keys required, the history violates read-uncommitted.");
}

#[test]
fn registers_may_start_with_another_value_than_nil() {
    let mut options = Options::default();
    options.initial = 0.into();
    let found = |steps: &str, level| {
        let text = ["[[:r 1 0] [:w 1 4]]", steps].map(|it| format!("{{:type :invoke}} {{:type :ok :value {it}}}\n"));
        let history = RecordedHistory::parse(&text.concat()).unwrap();
        check(&history, RwRegister, level, &options, &Limits::default()).map(|it| names(&it.anomalies).concat())
    };
    for (steps, level, expected) in [
        ("[[:r 1 4] [:r 2 0]]", StrictSerializable, ""),
        ("[[:r 1 0]]", Serializable, ""),
        ("[[:r 1 0]]", StrictSerializable, "G-single-realtime"),
        ("[[:r 1 0]] :final true", Serializable, "lost-write"),
        ("[[:r 2 nil]]", Serializable, "unwritten-value"),
    ] {
        assert_eq!(found(steps, level).unwrap(), expected, "{steps}");
    }
    assert!(found("[[:w 2 0]]", Serializable).unwrap_err().to_string().contains("writes the initial value"));
}
