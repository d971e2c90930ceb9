use super::*;
use fastrand::Rng;
use std::collections::BTreeMap;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::sync::Arc;

type Weighted = Tree<u16, u8, u64>;
type Model = BTreeMap<u16, u8>;

impl Weight<u8> for u64 {
    fn of(value: &u8) -> Self {
        (*value).into()
    }

    fn is_large(self) -> bool {
        false
    }
}

#[test]
fn a_tree_and_its_clones_behave_like_a_btree_map() {
    for seed in 0..20 {
        let (mut rng, mut tree, mut model) = (Rng::with_seed(seed), Weighted::default(), Model::new());
        let (keys, mut clones) = (rng.u16(1..2_000), Vec::new());
        for _ in 0..40 {
            change(&mut rng, keys, &mut tree, &mut model);
            compare(&mut rng, keys, &tree, &model);
            clones.extend(rng.bool().then(|| (tree.clone(), model.clone())));
        }
        for (clone, expected) in &clones {
            compare(&mut rng, keys, clone, expected);
            assert_eq!((clone.cmp(&tree), *clone == tree), (expected.cmp(&model), *expected == model));
        }
        let hasher = BuildHasherDefault::<DefaultHasher>::default();
        assert_eq!(hasher.hash_one(&tree), hasher.hash_one(&model));
        let bytes = postcard::to_vec(&model).unwrap();
        assert_eq!(postcard::to_vec(&tree).unwrap(), bytes);
        assert_eq!(postcard::from_bytes(&bytes), Ok(tree));
    }
}

fn change(rng: &mut Rng, keys: u16, tree: &mut Weighted, model: &mut Model) {
    let (first, count) = (rng.u16(..keys), rng.u16(..300));
    let chosen: Vec<_> = match rng.u8(..3) {
        0 => (first..first + count).collect(),
        1 => (first..first + count).rev().collect(),
        _ => (0..count).map(|_| rng.u16(..keys)).collect(),
    };
    match rng.u8(..5) {
        0 => chosen.iter().for_each(|key| assert_eq!(tree.remove(key), model.remove(key))),
        1 => {
            let positions = rng.usize(..=model.len())..rng.usize(..model.len() + 9);
            let removed: Model = model.clone().into_iter().take(positions.end).skip(positions.start).collect();
            model.retain(|key, _| !removed.contains_key(key));
            let drained = tree.drain(positions);
            compare(rng, keys, &drained, &removed);
            if rng.bool() {
                (*tree, *model) = (drained, removed);
            }
        }
        _ => {
            let value = rng.u8(..);
            for key in chosen {
                assert_eq!(tree.insert(key, value), model.insert(key, value));
            }
        }
    }
}

fn compare(rng: &mut Rng, keys: u16, tree: &Weighted, model: &Model) {
    tree.root.iter().for_each(|root| assert!(root.check().0 <= 6));
    assert!(tree.iter().eq(model) && tree.len() == model.len());
    let key = rng.u16(..keys);
    assert_eq!((tree.get(&key), tree.rank(&key)), (model.get(&key), model.range(..key).count()));

    let positions = rng.usize(..=model.len())..rng.usize(..model.len() + 9);
    let mut expected = model.iter().take(positions.end).skip(positions.start);
    assert_eq!(tree.weigh(positions.clone()), expected.clone().map(|(_, value)| u64::from(*value)).sum());
    let mut slice = tree.slice(positions);
    for _ in 0..40 {
        match (rng.u8(..8), rng.usize(..20)) {
            (0, skipped) => assert_eq!(slice.nth(skipped), expected.nth(skipped)),
            (1, skipped) => assert_eq!(slice.nth_back(skipped), expected.nth_back(skipped)),
            (2..5, _) => assert_eq!(slice.next(), expected.next()),
            _ => assert_eq!(slice.next_back(), expected.next_back()),
        }
    }

    let (least, mut total) = (rng.u64(..tree.weight() + 9), 0);
    let below = model.values().take_while(|value| {
        total += u64::from(**value);
        total < least
    });
    assert_eq!(tree.position_by_weight(|total| total >= least), below.count());
}

#[test]
fn a_change_in_place_leaves_the_clone_alone() {
    let mut tree: Tree<_, _> = (0..100).map(|key| (key, key)).collect();
    let clone = tree.clone();
    *tree.get_mut(&70).unwrap() = 0;
    assert_eq!((tree[&70], clone[&70], tree.get_mut(&100)), (0, 70, None));
}

#[test]
fn scattered_removals_merge_the_leaves() {
    let mut tree: Weighted = (0..4_000).map(|key| (key, 0)).collect();
    (0..4_000).filter(|key| key % 20 != 0).for_each(|key| assert!(tree.remove(&key).is_some()));
    assert!(tree.root.as_ref().unwrap().check().1 <= tree.len() / 2);
}

#[test]
fn removing_a_range_from_a_shared_tree_copies_two_paths() {
    let shared = Arc::new(());
    let mut tree: Tree<_, _> = (0..5_000).map(|key| (key, shared.clone())).collect();
    let (_clone, removed) = (tree.clone(), tree.drain(1_001..3_999));
    assert_eq!((tree.len(), removed.len()), (2_002, 2_998));
    assert!(Arc::strong_count(&shared) < 5_050);
}

#[test]
fn a_large_tree_is_left_for_the_driver_to_free() {
    for (len, left) in [(LARGE - 1, 0), (LARGE, LARGE)] {
        let shared = Arc::new(());
        let tree: Tree<_, _> = (0..len).map(|key| (key, shared.clone())).collect();
        let ((), _garbage) = proofmark_protocols::internal::collect_garbage(|| drop(tree));
        assert_eq!(Arc::strong_count(&shared), 1 + left);
    }
}
