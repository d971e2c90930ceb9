//! Reads the times of calls and returns, which are numbers or dates.

use crate::Value;
use crate::recorded::Clock;
use chrono::format::{Parsed, StrftimeItems, parse};
use chrono::{Datelike, NaiveDate, NaiveTime, Timelike};

/// A number with 18 decimal places. A date is a number of seconds since 1970.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Time {
    floor: i64,
    fraction: u64,
}

/// Reads the times of one history, and refuses those that cannot be compared with the others.
#[derive(Default)]
pub(super) struct Times {
    notation: Option<Notation>,
    /// The largest number of decimal places, and the largest magnitude.
    places: u32,
    magnitude: u64,
    first_day: Option<NaiveDate>,
    has_several_days: bool,
    /// Whether a date was like `1/2/2026`, in which either number may be the month.
    has_ambiguous_day: bool,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Notation {
    Number,
    LocalDate,
    ZonedDate,
}

impl Times {
    /// Reads the value of the field `name`.
    pub(super) fn read(&mut self, value: &Value, name: &str) -> Result<Time, String> {
        let refuse = |problem: &str| format!("`{name}` is {}, but {problem}", value.brief());
        let (time, notation) = match (value.as_int(), value.as_text()) {
            (Some(floor), _) => Ok((Time { floor, fraction: 0 }, Notation::Number)),
            (_, Some(text)) => self.parse(text),
            _ => self.parse(&value.to_string()),
        }
        .map_err(refuse)?;
        match *self.notation.get_or_insert(notation) {
            first if first == notation => {}
            Notation::Number => return Err(refuse("the times before it are numbers")),
            Notation::LocalDate => return Err(refuse("the times before it are dates without a time zone")),
            Notation::ZonedDate => return Err(refuse("the times before it are dates with a time zone")),
        }
        self.magnitude = self.magnitude.max(time.floor.unsigned_abs());
        while !time.fraction.is_multiple_of(10_u64.pow(PLACES - self.places)) {
            self.places += 1;
        }
        Ok(time)
    }

    /// Returns the clock that shows all times so far, with as many of their decimal places as 64 bits can hold.
    pub(super) fn clock(&self) -> Clock {
        let fits = |&places: &u32| (i128::from(self.magnitude) + 1) * 10_i128.pow(places) <= i64::MAX.into();
        match self.notation {
            Some(Notation::Number) | None => Clock::Number { places: (0..=self.places).rfind(fits).unwrap_or(0) },
            Some(notation) => Clock::Date { is_utc: notation == Notation::ZonedDate },
        }
    }

    /// Returns a sentence about an assumption that affects only how times are shown.
    pub(super) fn note(&self) -> Option<&'static str> {
        self.has_ambiguous_day.then_some("The date is shown as if the month came before the day.")
    }

    fn parse(&mut self, text: &str) -> Result<(Time, Notation), &'static str> {
        if text.contains(':') { self.parse_date(text) } else { Ok((number(text)?, Notation::Number)) }
    }

    fn parse_date(&mut self, text: &str) -> Result<(Time, Notation), &'static str> {
        // Python's logs have a decimal comma, and some locales a narrow space or a comma after the day.
        let text = text.to_ascii_uppercase().replace(", ", " ").replace(',', ".").replace('\u{202f}', " ");
        let (day, rest) = text.split_once(['T', ' ']).ok_or(UNKNOWN_TIME)?;
        let day = self.parse_day(day)?;
        let mut times = ["%I:%M:%S%.f %p", "%H:%M:%S%.f"].into_iter();
        let (time, zone) =
            times.find_map(|form| NaiveTime::parse_and_remainder(rest, form).ok()).ok_or(UNKNOWN_TIME)?;
        let (offset, notation) = match zone.trim_start() {
            "" => (0, Notation::LocalDate),
            zone => {
                (offset(zone).ok_or("a time zone must be Z, UTC or an offset such as +01:00")?, Notation::ZonedDate)
            }
        };
        let floor = day.and_time(time).and_utc().timestamp() - i64::from(offset);
        // In a leap second, the fraction exceeds 1.
        Ok((Time { floor, fraction: u64::from(time.nanosecond()) * 10_u64.pow(PLACES - 9) }, notation))
    }

    fn parse_day(&mut self, text: &str) -> Result<NaiveDate, &'static str> {
        let read = |form| NaiveDate::parse_from_str(text, form).ok().filter(|day| day.year() >= 1000);
        let mut days = ["%Y-%m-%d", "%Y/%m/%d", "%d.%m.%Y", "%m/%d/%Y", "%d/%m/%Y"].into_iter().filter_map(read);
        let day = days.next().ok_or(UNKNOWN_TIME)?;
        self.has_ambiguous_day |= text.contains('/') && days.any(|other| other != day);
        self.has_several_days |= *self.first_day.get_or_insert(day) != day;
        if self.has_ambiguous_day && self.has_several_days {
            return Err("the order of days and months is ambiguous; write dates as 2026-01-31");
        }
        Ok(day)
    }
}

impl Time {
    /// Returns the difference from another time, in its smallest unit.
    pub(super) fn since(self, other: Self) -> i128 {
        let floors = i128::from(self.floor) - i128::from(other.floor);
        floors * 10_i128.pow(PLACES) + i128::from(self.fraction) - i128::from(other.fraction)
    }

    /// Returns the number of the clock's ticks, if it fits.
    pub(super) fn ticks(self, clock: Clock) -> Option<i64> {
        let places = if let Clock::Number { places } = clock { places } else { 9 };
        let fraction = i64::try_from(self.fraction / 10_u64.pow(PLACES - places)).ok()?;
        self.floor.checked_mul(10_i64.pow(places))?.checked_add(fraction)
    }
}

/// Reads a decimal number exactly. As an `f64`, seconds since 1970 would lose their nanoseconds.
fn number(text: &str) -> Result<Time, &'static str> {
    // In EDN, `M` marks an exact decimal.
    let text = text.strip_suffix('M').unwrap_or(text);
    let float = text.parse::<f64>().ok().filter(|float| float.is_finite()).ok_or(UNKNOWN_TIME)?;
    let decimal = if text.contains(['e', 'E']) { &float.to_string() } else { text };
    let (whole, fraction) = decimal.split_once('.').unwrap_or((decimal, ""));
    let places = PLACES as usize;
    let one = 10_i128.pow(PLACES);
    let scaled: i128 = format!("{whole}{fraction:0<places$.places$}").parse().map_err(|_| TOO_LARGE)?;
    let floor = scaled.div_euclid(one).try_into().map_err(|_| TOO_LARGE)?;
    Ok(Time { floor, fraction: scaled.rem_euclid(one) as u64 })
}

/// Returns the seconds by which a time zone is ahead of UTC. Go writes more words after the offset.
fn offset(zone: &str) -> Option<i32> {
    if matches!(zone, "UTC" | "GMT") {
        return Some(0);
    }
    let mut parsed = Parsed::new();
    let zone = match zone.split_once(' ') {
        Some((offset, _)) if zone.starts_with(['+', '-']) => offset,
        _ => zone,
    };
    parse(&mut parsed, zone, StrftimeItems::new("%#z")).ok()?;
    parsed.offset()
}

const PLACES: u32 = 18;
const UNKNOWN_TIME: &str = "it must be a number such as 1200 or 1.2, or a date such as 2026-01-31 12:00:00.125";
const TOO_LARGE: &str = "it must have a magnitude below 2^63; use a larger unit or a later origin";
