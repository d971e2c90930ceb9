//! Reads the time that a logger has written before an event of a text log.

use chrono::{Datelike, NaiveDate};

/// Reads the times of one log as nanoseconds since some midnight.
#[derive(Default)]
pub(super) struct PrefixTimes {
    /// The previous time. One without a date is taken to be on the day that puts it nearest to this.
    previous: Option<i64>,
}

impl PrefixTimes {
    /// Returns the first time of day in a prefix, such as `12:00:01,250`, with the date before it and the offset after
    /// it if they are there.
    pub(super) fn read(&mut self, prefix: &str) -> Option<i64> {
        let text = prefix.as_bytes();
        let start = (0..text.len()).find(|&at| has_shape(&text[at..], b"00:00:00") && !continues(&text[..at]))?;
        let [mut hours, minutes, seconds] = [0, 3, 6].map(|at| number(&text[start + at..][..2]));
        let mut rest = &text[start + 8..];
        let mut nanoseconds = 0;
        if let [b'.' | b',', digits @ ..] = rest {
            let length = digits.iter().take_while(|digit| digit.is_ascii_digit()).count();
            nanoseconds = number(&digits[..length.min(9)]) * 10_i64.pow(9 - length.min(9) as u32);
            rest = &digits[length..];
        }
        // A further group belongs to something else, such as a hardware address.
        if hours > 23 || minutes > 59 || seconds > 60 || has_shape(rest, b":00:") {
            return None;
        }
        let rest = rest.strip_prefix(b" ").unwrap_or(rest);
        if let Some(half @ (b"AM" | b"PM")) = rest.first_chunk() {
            hours = hours % 12 + if half == b"PM" { 12 } else { 0 };
        }

        let of_day = (hours * 3600 + minutes * 60 + seconds - offset(rest)) * SECOND + nanoseconds;
        let day = match (day_before(&text[..start]), self.previous) {
            (Some(day), _) => day,
            (None, Some(previous)) => previous.checked_sub(of_day)?.checked_add(DAY / 2)?.div_euclid(DAY),
            (None, None) => 0,
        };
        self.previous = Some(day.checked_mul(DAY)?.checked_add(of_day)?);
        self.previous
    }
}

/// Returns the number of days since 1970, if a text ends with a date such as `2026-01-31` and a separator.
fn day_before(text: &[u8]) -> Option<i64> {
    let date: &[u8; 11] = text.last_chunk()?;
    if !has_shape(date, b"0000-00-00") && !has_shape(date, b"0000/00/00") {
        return None;
    }
    let [year, month, day] = [&date[..4], &date[5..7], &date[8..10]].map(number);
    let date = NaiveDate::from_ymd_opt(year as i32, month.try_into().ok()?, day.try_into().ok()?)?;
    Some(i64::from(date.num_days_from_ce()) - DAYS_UNTIL_1970)
}

/// Returns the seconds of an offset such as `+01:00` or `-0500` at the start of a text, or 0.
fn offset(text: &[u8]) -> i64 {
    let (sign, digits) = match text {
        [b'+', digits @ ..] => (1, digits),
        [b'-', digits @ ..] => (-1, digits),
        _ => return 0,
    };
    let minutes = match digits {
        _ if has_shape(digits, b"00:00") => &digits[3..5],
        _ if has_shape(digits, b"0000") && !has_shape(digits, b"00000") => &digits[2..4],
        _ => return 0,
    };
    sign * (number(&digits[..2]) * 3600 + number(minutes) * 60)
}

/// Returns whether a text starts like `shape`, in which 0 stands for any digit.
fn has_shape(text: &[u8], shape: &[u8]) -> bool {
    let fits = |(byte, expected): (&u8, &u8)| if *expected == b'0' { byte.is_ascii_digit() } else { byte == expected };
    text.len() >= shape.len() && text.iter().zip(shape).all(fits)
}

/// Returns whether digits after this text would continue a number or a group of numbers.
fn continues(text: &[u8]) -> bool {
    matches!(text, [.., b'0'..=b'9'] | [.., b':', _, _, b':'])
}

fn number(digits: &[u8]) -> i64 {
    digits.iter().fold(0, |number, digit| 10 * number + i64::from(digit - b'0'))
}

const SECOND: i64 = 1_000_000_000;
const DAY: i64 = 24 * 3600 * SECOND;
const DAYS_UNTIL_1970: i64 = 719_163;

#[cfg(test)]
mod tests {
    use super::{PrefixTimes, SECOND};

    #[test]
    fn the_usual_prefixes_have_the_same_time() {
        for prefix in [
            "2026-01-31 13:02:03,250{GMT}\tINFO\t[jepsen worker 0] jepsen.util: ",
            "INFO [2026-01-31 13:02:03,25] jepsen worker 3 - jepsen.util ",
            "2026-01-31T13:02:03.250000000001Z ",
            "2026-01-31T14:32:03.25+01:30 ",
            "2026/01/31 08:02:03.25 -0500 ",
            "2026-01-31 01:02:03.25 PM - ",
        ] {
            assert_eq!(PrefixTimes::default().read(prefix), Some(1_769_864_523_250_000_000), "{prefix}");
        }
        for prefix in ["", "INFO jepsen.util - ", "10.0.0.1:20:30 ", "02:42:10:11:00:02 ", "9999-01-01 00:00:00 "] {
            assert_eq!(PrefixTimes::default().read(prefix), None, "{prefix}");
        }
    }

    #[test]
    fn times_without_a_date_pass_midnight() {
        let mut times = PrefixTimes::default();
        let seconds = ["[23:59:59]", "Feb 1 00:00:01 n1", "23:59:58"].map(|it| times.read(it).unwrap() / SECOND);
        assert_eq!(seconds, [86_399, 86_401, 86_398]);
    }
}
