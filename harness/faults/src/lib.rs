//! Fault tests of real processes, on one machine and without privileges.
