//! Constants and bounds.

use super::{Budget, Bug, Request, SerializableTransactions, mutants};
use proofmark_model_parts::Few;
use proofmark_vocabulary::{Bound, Catalogued, Constant, ConstantError, Constants, Domain, Mutant};

impl Catalogued for SerializableTransactions {
    type Bug = Bug;

    const NAME: &'static str = "serializable-transactions";
    const ABOUT: &'static str = "Two-phase locking and two-phase commit over replicated shards (Corbett et al., \
                                 Spanner, section 4.2): transactions are strictly serializable. The code of the \
                                 system `distributed-transactions` is checked against it.";
    const MUTANTS: &'static [Mutant<Bug>] = mutants::MUTANTS;

    fn constants() -> Vec<Constant> {
        let number = |name, about| Constant { name, domain: Domain::Integer(0, 2), about };
        vec![
            Constant { name: "workload", domain: Domain::Choice(WORKLOADS), about: "which requests clients send" },
            number("retries", "how many times a coordinator may begin a request again"),
            number("timeouts", "how many attempts a coordinator may give up"),
            number("crashes", "how many times a leader may crash"),
            number("deposals", "how many times a leader may be replaced without noticing"),
            Constant {
                name: "horizons",
                domain: Domain::Boolean,
                about: "whether participants forget the attempts behind a coordinator's horizon",
            },
        ]
    }

    fn bounds() -> Vec<Bound> {
        Bound::table(&Self::constants(), BOUNDS)
    }

    fn new(constants: &Constants, bug: Option<Bug>) -> Result<Self, ConstantError> {
        let [retries, timeouts, crashes, deposals] =
            ["retries", "timeouts", "crashes", "deposals"].map(|name| constants.number(name) as u8);
        let requests = requests(constants.choice("workload"));
        let spanning = requests.iter().filter(|request| !request.is_local());
        Ok(Self {
            shards: requests.iter().fold(Few::NONE, |all, request| all.union(request.participants)).len(),
            coordinators: spanning.map(|request| request.coordinator.into()).collect(),
            requests,
            budget: Budget { retries, timeouts, crashes, deposals },
            horizons: constants.is("horizons"),
            prunes: true,
            bug,
        })
    }
}

/// Returns the requests of a workload.
fn requests(workload: &str) -> Vec<Request> {
    let few = |shards: &[usize]| shards.iter().copied().collect();
    let request = |coordinator, reads: &[usize], writes: &[usize]| Request {
        coordinator,
        participants: few(reads),
        success: few(writes),
        ..Request::default()
    };
    let transfer = |coordinator| request(coordinator, &[0, 1], &[0, 1]);
    let requests = match workload {
        "transfer" => vec![transfer(0)],
        "rivals" => vec![transfer(0), transfer(1)],
        "one-coordinator" => vec![transfer(0), transfer(0)],
        "skew" => vec![request(0, &[0, 1], &[0]), request(1, &[0, 1], &[1])],
        "audit" => vec![request(0, &[0, 1], &[]), transfer(1)],
        "reader" => vec![request(0, &[0, 1], &[]), request(0, &[0], &[0]), request(1, &[1], &[1])],
        "local" => vec![transfer(0), request(1, &[1], &[1]), request(1, &[1], &[])],
        "branches" => {
            let either = Request { compares: few(&[0]), failure: few(&[1]), ..request(0, &[0, 1], &[0]) };
            vec![either, request(0, &[0], &[0]), request(1, &[1], &[1])]
        }
        _ => vec![request(1, &[0, 1, 2], &[1, 2]), request(0, &[0], &[0])],
    };
    requests.into_iter().zip(1..).map(|(request, id)| Request { id, ..request }).collect()
}

const WORKLOADS: &[&str] =
    &["transfer", "rivals", "one-coordinator", "skew", "audit", "reader", "local", "branches", "wide"];

const BOUNDS: &[(&str, &str, &str, [u64; 3])] = &[
    ("ci", "two transactions write the same two keys", "workload=rivals", [78_189, 6_700, 29]),
    ("skew", "each of two transactions reads the key that the other writes", "workload=skew", [57_191, 5_136, 27]),
    ("audit", "a transaction reads the two keys that another writes", "workload=audit", [103_780, 8_802, 29]),
    ("local", "a read and a write within one shard meet a transaction", "workload=local", [8_983, 1_116, 17]),
    ("branches", "a comparison chooses the shard that writes", "workload=branches", [14_998, 1_648, 18]),
    ("wide", "three participants, of which one only reads", "workload=wide", [24_242, 2_010, 20]),
    ("timeout", "a request is repeated after a timeout", "workload=transfer retries=1 timeouts=1", [92_514, 8_165, 28]),
    ("crash", "a request is repeated after a crash", "workload=transfer retries=1 crashes=1", [118_227, 10_782, 30]),
    (
        "horizons",
        "participants forget attempts",
        "workload=transfer crashes=1 timeouts=1 horizons=true",
        [112_817, 11_252, 20],
    ),
    ("deposed", "two leaders take the same request", "workload=transfer retries=1 deposals=1", [439_429, 34_362, 30]),
    ("deposed-reader", "a deposed leader collects reads", "workload=reader deposals=1", [121_212, 11_217, 18]),
    ("skew-crash", "two transactions, and a crash of either leader", "workload=skew crashes=1", [438_529, 38_992, 29]),
    ("deep-skew-timeout", "two transactions, and a timeout", "workload=skew timeouts=1", [404_462, 34_532, 28]),
    ("deep-skew-deposed", "two transactions, and a deposed leader", "workload=skew deposals=1", [735_868, 59_435, 29]),
    (
        "deep-one-coordinator",
        "a horizon moves while two attempts of one coordinator run",
        "workload=one-coordinator horizons=true",
        [3_236_064, 204_546, 30],
    ),
];
