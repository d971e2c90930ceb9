//! Fails a test that configures a tool and forgets to run it.

/// A field of a builder that panics if it is dropped, since the test would then pass without testing anything.
pub struct Reminder {
    subject: &'static str,
}

impl Reminder {
    /// Creates the reminder of a builder that the message calls `subject`, such as `this driver`.
    pub const fn new(subject: &'static str) -> Self {
        Self { subject }
    }

    /// Notes that the builder is run.
    pub fn dismiss(self) {
        std::mem::forget(self);
    }
}

impl Drop for Reminder {
    fn drop(&mut self) {
        assert!(std::thread::panicking(), "{} has tested nothing: end it with `.assert_ok()`", self.subject);
    }
}

#[cfg(test)]
mod tests {
    use super::Reminder;
    use crate::panic_text::message_of;
    use std::panic::catch_unwind;

    #[test]
    fn only_a_forgotten_builder_panics() {
        Reminder::new("this driver").dismiss();

        let forgotten = catch_unwind(|| drop(Reminder::new("this driver"))).unwrap_err();
        assert!(message_of(&*forgotten).starts_with("this driver has tested nothing"));

        // A second panic would abort the process.
        let earlier = catch_unwind(|| {
            let _reminder = Reminder::new("this driver");
            panic!("a wrong setting");
        });
        assert_eq!(message_of(&*earlier.unwrap_err()), "a wrong setting");
    }
}
