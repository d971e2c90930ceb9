//! Balance and minimal disruption of `Anchor`.

use proofmark_ring::{Anchor, Error};

#[test]
fn every_order_of_removals_moves_only_the_keys_of_the_removed_bucket() {
    for capacity in 1..=6 {
        for buckets in 1..=capacity {
            explore(&mut Anchor::new(buckets, capacity).unwrap());
        }
    }
}

#[test]
fn unused_buckets_are_added_in_order_until_the_anchor_is_full() {
    let mut anchor = Anchor::new(1, 50).unwrap();
    for bucket in 1..50 {
        let before = place(&anchor, 1000);
        assert_eq!(anchor.add(), Ok(bucket));
        assert_eq!(anchor, Anchor::new(bucket + 1, 50).unwrap());
        assert!(before.into_iter().zip(place(&anchor, 1000)).all(|(old, new)| new == old || new == bucket));
    }
    assert_eq!(anchor.add(), Err(Error::Full));
}

#[test]
fn a_large_anchor_stays_balanced_through_random_changes() {
    let mut anchor = Anchor::new(800, 1000).unwrap();
    let mut random = (0_u64..).map(|n| proofmark_ring::hash(&n.to_be_bytes()));
    for target in [500, 200, 50, 5] {
        while anchor.working_count() > target {
            let bucket = (random.next().unwrap() % 1000) as u32;
            if anchor.is_working(bucket) {
                anchor.remove(bucket).unwrap();
                if random.next().unwrap().is_multiple_of(4) {
                    anchor.add().unwrap();
                }
            }
        }
        assert_balanced(&anchor, &place(&anchor, 200_000));
        assert_eq!(restored(&anchor), anchor);
    }
}

#[test]
fn invalid_sizes_and_removals_are_refused() {
    assert_eq!(Anchor::new(0, 4), Err(Error::NoMembers));
    assert_eq!(Anchor::new(5, 4), Err(Error::Capacity(4)));
    assert_eq!(Anchor::new(5, u32::MAX), Err(Error::Capacity(u32::MAX)));
    let mut anchor = Anchor::new(1, 2).unwrap();
    assert_eq!(anchor.remove(0), Err(Error::NoMembers));
    assert_eq!(anchor.remove(1), Err(Error::NotWorking(1)));
    assert_eq!(anchor.remove(2), Err(Error::NotWorking(2)));
    assert_eq!(anchor, Anchor::new(1, 2).unwrap());
}

/// Removes each bucket in turn, recurses, and adds it again. `add` restores the state, so this covers all histories.
fn explore(anchor: &mut Anchor) {
    let (original, before) = (anchor.clone(), place(anchor, 2000));
    assert_balanced(anchor, &before);
    assert_eq!(restored(anchor), original);
    for bucket in (0..original.capacity()).filter(|&b| original.is_working(b) && original.working_count() > 1) {
        anchor.remove(bucket).unwrap();
        assert!(before.iter().zip(place(anchor, 2000)).all(|(&old, new)| (old != new) == (old == bucket)));
        explore(anchor);
        assert_eq!(anchor.add(), Ok(bucket));
        assert_eq!(*anchor, original);
    }
}

/// Allows five standard deviations.
fn assert_balanced(anchor: &Anchor, buckets: &[u32]) {
    let mut loads = vec![0_u32; anchor.capacity() as usize];
    for &bucket in buckets {
        assert!(anchor.is_working(bucket));
        loads[bucket as usize] += 1;
    }
    let mean = buckets.len() as f64 / f64::from(anchor.working_count());
    for (bucket, load) in (0..).zip(loads).filter(|&(bucket, _)| anchor.is_working(bucket)) {
        assert!((f64::from(load) - mean).abs() < 5.0 * mean.sqrt(), "bucket {bucket} has {load}, not about {mean}");
    }
}

fn restored(anchor: &Anchor) -> Anchor {
    let mut restored = Anchor::new(anchor.capacity(), anchor.capacity()).unwrap();
    anchor.removed().iter().try_for_each(|&bucket| restored.remove(bucket)).unwrap();
    restored
}

fn place(anchor: &Anchor, keys: u32) -> Vec<u32> {
    (0..keys).map(|key| anchor.bucket(&key.to_le_bytes())).collect()
}
