//! Constants and bounds.

use super::{Budget, Bug, Request, SerializableTransactions, mutants};
use proofmark_model_parts::Few;
use proofmark_model_parts::declare::{choice, number, switch};
use proofmark_vocabulary::{Bound, BoundRow, Catalogued, Constant, ConstantError, Constants, Counts, Mutant};

impl Catalogued for SerializableTransactions {
    type Bug = Bug;

    const NAME: &'static str = "serializable-transactions";
    const ABOUT: &'static str = "Two-phase locking and two-phase commit over replicated shards (Corbett et al., \
                                 Spanner, section 4.2): transactions are strictly serializable. The code of the \
                                 system `distributed-transactions` is checked against it.";
    const STEPPING: &'static str = "retries=1 timeouts=1 crashes=1";
    const MUTANTS: &'static [Mutant<Bug>] = mutants::MUTANTS;

    fn constants() -> Vec<Constant> {
        vec![
            choice("workload", WORKLOADS, "which requests clients send"),
            number("retries", 0, 2, "how many times a coordinator may retry a request"),
            number("timeouts", 0, 2, "how many attempts may time out at their coordinator"),
            number("crashes", 0, 2, "how many times a leader may crash"),
            number("deposals", 0, 2, "how many times a leader may be replaced without noticing"),
            switch(
                "horizons",
                "whether participants discard their records of attempts before a coordinator's horizon, its \
                        oldest open attempt",
            ),
        ]
    }

    fn bounds() -> Vec<Bound> {
        Bound::from_rows(&Self::constants(), DEFAULTS, BOUNDS)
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

const DEFAULTS: &str = "workload=skew retries=0 timeouts=0 crashes=0 deposals=0 horizons=false";

const BOUNDS: &[BoundRow] = &[
    BoundRow::new("ci")
        .set("workload=rivals")
        .counts(Counts { generated: 78_189, distinct: 6_700, depth: 29 })
        .about("two transactions write the same two keys"),
    BoundRow::new("skew")
        .counts(Counts { generated: 57_191, distinct: 5_136, depth: 27 })
        .about("each of two transactions reads the key that the other writes"),
    BoundRow::new("audit")
        .set("workload=audit")
        .counts(Counts { generated: 103_780, distinct: 8_802, depth: 29 })
        .about("a transaction reads the two keys that another writes"),
    BoundRow::new("local")
        .set("workload=local")
        .counts(Counts { generated: 8_983, distinct: 1_116, depth: 17 })
        .about("a single-shard read and write run concurrently with a transaction"),
    BoundRow::new("branches")
        .set("workload=branches")
        .counts(Counts { generated: 14_998, distinct: 1_648, depth: 18 })
        .about("a comparison chooses the shard that writes"),
    BoundRow::new("wide")
        .set("workload=wide")
        .counts(Counts { generated: 24_242, distinct: 2_010, depth: 20 })
        .about("three participants, of which one only reads"),
    BoundRow::new("timeout")
        .set("workload=transfer retries=1 timeouts=1")
        .counts(Counts { generated: 92_514, distinct: 8_165, depth: 28 })
        .about("a request is repeated after a timeout"),
    BoundRow::new("crash")
        .set("workload=transfer retries=1 crashes=1")
        .counts(Counts { generated: 118_227, distinct: 10_782, depth: 30 })
        .about("a request is repeated after a crash"),
    BoundRow::new("horizons")
        .set("workload=transfer timeouts=1 crashes=1 horizons=true")
        .counts(Counts { generated: 112_817, distinct: 11_252, depth: 20 })
        .about("participants discard their records of old attempts"),
    BoundRow::new("deposed")
        .set("workload=transfer retries=1 deposals=1")
        .counts(Counts { generated: 439_429, distinct: 34_362, depth: 30 })
        .about("a deposed leader and its successor execute the same request"),
    BoundRow::new("deposed-reader")
        .set("workload=reader deposals=1")
        .counts(Counts { generated: 121_212, distinct: 11_217, depth: 18 })
        .about("a deposed leader collects reads"),
    BoundRow::new("skew-crash")
        .set("crashes=1")
        .counts(Counts { generated: 438_529, distinct: 38_992, depth: 29 })
        .about("two transactions, and a crash of either leader"),
    BoundRow::new("deep-skew-timeout")
        .set("timeouts=1")
        .counts(Counts { generated: 404_462, distinct: 34_532, depth: 28 })
        .about("two transactions, and a timeout"),
    BoundRow::new("deep-skew-deposed")
        .set("deposals=1")
        .counts(Counts { generated: 735_868, distinct: 59_435, depth: 29 })
        .about("two transactions, and a deposed leader"),
    BoundRow::new("deep-one-coordinator")
        .set("workload=one-coordinator horizons=true")
        .fingerprints()
        .counts(Counts { generated: 3_236_064, distinct: 204_546, depth: 30 })
        .about("a horizon moves while two attempts of one coordinator run"),
];
