//! A lower bound on the length of a tour, which can grow with the square of the model's depth.

use std::collections::VecDeque;

/// Returns a number of steps that any tour of this graph needs.
///
/// A step goes at most one level deeper. So each edge that leads back by some levels needs as many steps before it. An
/// edge into a dead end leads back to the start, since a new run must follow.
pub(super) fn min_tour_steps(successors: &[Vec<u32>], initial: &[u32]) -> u64 {
    let mut depths = vec![None; successors.len()];
    let mut queue = VecDeque::new();
    for &state in initial {
        depths[state as usize] = Some(0);
        queue.push_back((state as usize, 0_u64));
    }

    let mut steps = 0;
    while let Some((from, depth)) = queue.pop_front() {
        for &to in &successors[from] {
            let to = to as usize;
            let reached = *depths[to].get_or_insert_with(|| {
                queue.push_back((to, depth + 1));
                depth + 1
            });
            steps += if successors[to].is_empty() { depth } else { depth.saturating_sub(reached) };
        }
    }
    steps
}

#[cfg(test)]
mod tests {
    use super::min_tour_steps;

    #[test]
    fn each_reset_and_each_dead_end_costs_its_depth() {
        assert_eq!(min_tour_steps(&[vec![1], vec![2], vec![3], vec![0]], &[0]), 3);
        assert_eq!(min_tour_steps(&[vec![1], vec![2, 0], vec![3, 0], vec![0]], &[0]), 1 + 2 + 3);
        assert_eq!(min_tour_steps(&[vec![1], vec![2, 3], vec![3], vec![]], &[0]), 1 + 2);
    }
}
