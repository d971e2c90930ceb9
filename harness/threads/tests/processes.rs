//! Tests of a test program's processes and temporary files.

use proofmark_test_support::reports::this_test;
use std::{env, thread};

#[cfg(unix)]
#[test]
fn a_killed_test_leaves_no_file_and_no_process() {
    use proofmark_threads::Threads;
    use std::io::Read as _;
    use std::os::unix::net::{UnixListener, UnixStream};
    use std::process::Stdio;
    use std::time::Duration;

    if env::var_os(INNER).is_some() {
        // The child holds a connection for as long as it lives.
        let wait = || UnixStream::connect(env::temp_dir().join("socket"))?.read(&mut [0]);
        Threads::real(|| ()).operation("wait", move |_, _| wait()).pin("wait;;").run_timeout(Duration::MAX).assert_ok();
        return;
    }

    let directory = tempfile::tempdir().unwrap();
    let listener = UnixListener::bind(directory.path().join("socket")).unwrap();
    let mut test = this_test().env(INNER, "1").env("TMPDIR", directory.path()).stdout(Stdio::null()).spawn().unwrap();
    let accepting = thread::spawn(move || listener.accept().unwrap().0);
    while !accepting.is_finished() {
        assert_eq!(test.try_wait().unwrap(), None, "the test has ended without a call");
        thread::sleep(Duration::from_millis(5));
    }
    let mut child = accepting.join().unwrap();
    child.set_read_timeout(Some(Duration::from_secs(100))).unwrap();
    test.kill().unwrap();
    test.wait().unwrap();

    assert_eq!(child.read(&mut [0]).expect("the child lives on"), 0);
    let files: Vec<_> = directory.path().read_dir().unwrap().map(|entry| entry.unwrap().file_name()).collect();
    assert_eq!(files, ["socket"]);
}

pub(crate) const INNER: &str = "PROOFMARK_INNER_TEST";
