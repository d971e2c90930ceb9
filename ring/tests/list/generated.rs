//! Configuration files that are written at random, whole and damaged.

use crate::common::{members, with_cases};
use proofmark_ring::Member;
use proofmark_ring::list::{parse, parse_pool};
use proptest::prelude::*;
use proptest::sample::{Index, select};

/// The syntax of a format, with the placeholders `POOL`, `LIST`, `HOST` and `WEIGHT`.
#[derive(Clone, Copy, Debug)]
struct Format {
    pool: &'static str,
    /// Spellings of a server, some with text that only looks like another.
    servers: &'static [&'static str],
}

proptest! {
    #![proptest_config(with_cases(400))]

    #[test]
    fn each_pool_is_read_back((text, pools) in configurations(), newline in select(&["\n", "\r\n", "\r"][..])) {
        let text = text.replace('\n', newline);
        for (number, members) in pools.iter().enumerate() {
            prop_assert_eq!(&parse_pool(&text, &format!("p{number}_servers"))?.members, members);
        }
        prop_assert_eq!(parse(&text).ok().map(|list| list.members), (pools.len() == 1).then(|| pools[0].clone()));
    }

    #[test]
    fn damage_gives_members_or_a_printable_error_in_the_text(
        (mut text, _) in configurations(),
        edits in prop::collection::vec((any::<Index>(), 0..4_usize, SYNTAX), 1..6),
    ) {
        for (at, len, new) in edits {
            let start = text.floor_char_boundary(at.index(text.len()));
            text.replace_range(start..text.floor_char_boundary(start + len), &new);
        }
        match parse_pool(&text, "p0_servers") {
            Ok(list) => prop_assert!(list.members.iter().all(|one| one.weight() > 0 && !one.name().is_empty())),
            Err(error) => {
                prop_assert!((1..=text.lines().count()).contains(&error.line), "{}", error);
                prop_assert!(!error.message.contains(char::is_control));
            }
        }
    }
}

/// Generates a text with one to three pools, and the members of each.
fn configurations() -> impl Strategy<Value = (String, Vec<Vec<Member>>)> {
    let pools = prop::collection::vec(members(), 1..4);
    (select(FORMATS), pools, any::<[Index; 11]>()).prop_map(|(format, pools, spellings)| {
        let server = |(member, spelling): (&Member, &Index)| {
            spelling.get(format.servers).replace("HOST", member.name()).replace("WEIGHT", &member.weight().to_string())
        };
        let pool = |(number, members): (usize, &Vec<Member>)| {
            let list: String = members.iter().zip(&spellings).map(server).collect();
            format.pool.replace("POOL", &format!("p{number}_servers")).replace("LIST", &list)
        };
        let without_domain = |member: &Member| Member::new(member.name()).with_weight(member.weight());
        let members = pools.iter().map(|members| members.iter().map(without_domain).collect()).collect();
        (pools.iter().enumerate().map(pool).collect(), members)
    })
}

/// Matches up to two characters that have a meaning in some format, or that must be escaped.
const SYNTAX: &str = "[-\n\t \"'#$&*:;<=@\\[\\]\\\\{|}é\u{1b}]{0,2}";

const FORMATS: &[Format] = &[
    Format {
        pool: "upstream POOL {LIST}\nserver {\n server_name x.example\n y.example;\n a_by_lua_block { f('}') } }\n",
        servers: &[
            "server HOST weight=WEIGHT;",
            "\n  server 'HOST'\n    max_fails=2 weight=WEIGHT; # server x:1; }\n",
            " server x:1 backup; server HOST weight=WEIGHT ; keepalive 2;",
        ],
    },
    Format {
        pool: "defaults\n default-server weight 9\nbackend POOL\nLISTpeers mesh\n server x x:1\n",
        servers: &[
            " server s HOST check weight WEIGHT\n",
            "\tdefault-server weight WEIGHT\n\tserver s \"HOST\" cookie disabled # backup\n",
            "server x x:1 disabled\nserver s ipv4@HOST weight WEIGHT\n",
        ],
    },
    Format {
        pool: "POOL:\n  listen: x:1\n  servers:\nLIST  sentinels:\n  - x:1:1\n",
        servers: &["  - HOST:WEIGHT\n", "  - 'HOST:WEIGHT' # x:1:1\n", "  # - x:1:1\n  - &a \"HOST:WEIGHT\"\n"],
    },
    Format { pool: "POOL: {servers: [LIST], sentinels: [x:1:1]}\n", servers: &["HOST:WEIGHT, ", "\n  'HOST:WEIGHT',"] },
    Format {
        pool: "export POOL=\"LIST\"\nDATABASE=postgres://x:1\n",
        servers: &["HOST:WEIGHT,", "HOST WEIGHT;\n", "redis://me:pw@HOST/0?weight=WEIGHT, "],
    },
];
