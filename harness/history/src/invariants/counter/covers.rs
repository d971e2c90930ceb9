//! Finds *covers*: choices of unanswered adds that have a given sum.

use super::search::Work;

/// The unanswered adds of one amount that may be chosen.
#[derive(Clone, Copy)]
pub(super) struct Stock {
    /// The index of the amount among those of all unanswered adds.
    pub(super) class: usize,
    pub(super) amount: i128,
    pub(super) count: u32,
}

/// A choice: each stock with the number of adds that are taken from it, if that is not 0.
pub(super) type Cover = Vec<(Stock, u32)>;

/// Returns at most `most` covers of a sum other than 0, starting with those that have few and large adds.
///
/// It may omit a cover that contains another, since the additional adds can as well take effect later.
pub(super) fn covers(stocks: &[Stock], sum: i128, most: usize, work: &mut Work<'_>) -> Option<Vec<Cover>> {
    let mut stocks = stocks.to_vec();
    stocks.sort_by_key(|stock| (stock.amount.signum() != sum.signum(), -stock.amount.abs()));
    // The least and the greatest sum of the stocks from each index on.
    let mut reach = vec![(0, 0); stocks.len() + 1];
    for (at, stock) in stocks.iter().enumerate().rev() {
        let all = stock.amount * i128::from(stock.count);
        reach[at] = (reach[at + 1].0 + all.min(0), reach[at + 1].1 + all.max(0));
    }
    let mut found = Vec::new();
    // For each stock so far, the number of adds that are taken, and the numbers that remain to be tried.
    let mut path = Vec::new();
    let mut rest = sum;
    loop {
        work.step()?;
        let (least, greatest) = reach[path.len()];
        if rest == 0 {
            let taken = stocks.iter().zip(&path).map(|(&stock, &(count, _))| (stock, count));
            found.push(taken.filter(|&(_, count)| count > 0).collect());
            if found.len() == most {
                return Some(found);
            }
        } else if (least..=greatest).contains(&rest) {
            let Stock { amount, count, .. } = stocks[path.len()];
            let fitting = u32::try_from((rest / amount).clamp(0, count.into())).unwrap_or(count);
            path.push((0, (0..=fitting).rev().chain(fitting + 1..=count)));
        }
        loop {
            let depth = path.len();
            let Some((taken, others)) = path.last_mut() else { return Some(found) };
            let amount = stocks[depth - 1].amount;
            rest += amount * i128::from(*taken);
            let (least, greatest) = reach[depth];
            if let Some(next) = others.find(|&next| (least..=greatest).contains(&(rest - amount * i128::from(next)))) {
                *taken = next;
                rest -= amount * i128::from(next);
                break;
            }
            path.pop();
        }
    }
}
