//! Checks one step of the code: some sequence of the model's actions must lead to the state that the code reached.

/// The state after some actions or, if one of them is refused, the number of actions before it and the state there.
pub(crate) type Applied<S> = Result<S, (usize, S)>;

/// Returns the place of the first explanation that leads to a state that fits.
///
/// # Errors
/// If none fits, the index and result of the nearest explanation, or `None` if there are no explanations.
pub(crate) fn check<A, S>(
    explanations: &[Vec<A>],
    take: impl Fn(&[A]) -> Applied<S>,
    fits: impl Fn(&S) -> bool,
) -> Result<usize, Option<(usize, Applied<S>)>> {
    let (mut nearest, mut furthest) = (None, 0);
    for (index, actions) in explanations.iter().enumerate() {
        let applied = take(actions);
        // An action that is refused tells more than a state that is wrong.
        let far = match &applied {
            Ok(state) if fits(state) => return Ok(index),
            Ok(_) => 2 * actions.len(),
            Err((taken, _)) => 2 * taken + 1,
        };
        if nearest.is_none() || far > furthest {
            (nearest, furthest) = (Some((index, applied)), far);
        }
    }
    Err(nearest)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Adds numbers, but never beyond 10.
    fn add(numbers: &[u8]) -> Applied<u8> {
        numbers.iter().enumerate().try_fold(
            0,
            |sum, (taken, number)| {
                if sum + number > 10 { Err((taken, sum)) } else { Ok(sum + number) }
            },
        )
    }

    #[test]
    fn the_first_explanation_that_fits_is_chosen() {
        let explanations = [vec![1], vec![2, 3], vec![5]];
        assert_eq!(check(&explanations, add, |sum| *sum == 5), Ok(1));
    }

    #[test]
    fn the_nearest_explanation_tells_what_is_wrong() {
        let explanations = [vec![1], vec![9, 9], vec![1, 1], vec![2, 2], vec![1, 9, 9]];
        assert_eq!(check(&explanations, add, |sum| *sum == 5), Err(Some((4, Err((2, 10))))));
        assert_eq!(check(&explanations[..4], add, |sum| *sum == 5), Err(Some((2, Ok(2)))));
        assert_eq!(check(&explanations[..2], add, |sum| *sum == 5), Err(Some((1, Err((1, 9))))));
        assert_eq!(check(&[], add, |sum| *sum == 5), Err(None));
    }
}
