//! The program on which `test` measures coverage. `sample.txt` is the right report.

macro_rules! mutate {
    ($change:expr) => {
        if std::env::var_os("SAMPLE_BUG").is_some() {
            $change;
        }
    };
}

pub struct Queue<T>(Vec<T>);

impl<T: Default> Queue<T> {
    /// Each instance takes one of the first two arms.
    pub fn fill(&mut self) {
        match size_of::<T>() {
            1 => self.0.push(T::default()),
            2 => self.0.clear(),
            _ => self.shrink(),
        }
        mutate!(self.forget());
        if self.0.len() < 9 {
            self.0.reserve(1);
        }
    }

    pub async fn drain(&mut self) {
        self.0.retain(|_| false);
    }

    pub(in crate) fn shrink(&mut self) {
        self.0.shrink_to_fit();
    }

    fn forget(&mut self) {
        self.0.pop();
    }
}

impl<T> From<Vec<T>> for Queue<T> {
    fn from(items: Vec<T>) -> Self {
        Self(items)
    }
}

impl<T> std::fmt::Display for Queue<T> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} items", self.0.len())
    }
}

/// With an argument, the process kills itself before it can write a profile.
fn main() {
    if std::env::args().len() > 1 {
        Queue::<u8>(Vec::new()).fill();
        drop(std::process::Command::new("sh").args(["-c", "kill -KILL $PPID"]).status());
        std::thread::park();
    } else {
        Queue::<u16>(Vec::new()).fill();
    }
}

#[cfg(test)]
mod tests {
    pub fn helper() {}
}
