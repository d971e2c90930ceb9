//! Delta debugging (Zeller and Hildebrandt, *Simplifying and Isolating Failure-Inducing Input*, 2002).

/// Deletes chunks of `items` as long as the rest `still_fails`, until no single item can be deleted.
///
/// The first chunk is the whole, and each pass halves the size. Stored counterexamples depend on this order.
pub(crate) fn shrink<T: Clone>(items: &mut Vec<T>, mut still_fails: impl FnMut(&[T]) -> bool) {
    let mut size = items.len();
    while size > 0 {
        let (mut kept, before) = (0, items.len());
        while kept < items.len() {
            let end = items.len().min(kept + size);
            let rest = [&items[..kept], &items[end..]].concat();
            if still_fails(&rest) { *items = rest } else { kept = end }
        }
        if size > 1 || items.len() == before {
            size /= 2;
        }
    }
}
