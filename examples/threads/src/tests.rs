use proofmark_testing::threads::Threads;

#[test]
fn queue() {
    let create = || {
        let (producer, consumer) = super::queue(2);
        (Some(producer), Some(consumer))
    };
    Threads::loom(create)
        .role("producer", 1, |(producer, _)| producer.take().unwrap())
        .operation("push", |producer, call| producer.push(call.number()))
        .role("consumer", 1, |(_, consumer)| consumer.take().unwrap())
        .operation("pop", |consumer, _| consumer.pop())
        .assert_ok();
}
