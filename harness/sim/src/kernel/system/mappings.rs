//! The addresses at which a process has mapped its files.

use super::descriptors::{Object, find};
use super::{Kernel, files};
use crate::kernel::fs::blocking::File;
use crate::kernel::fs::call::SyncScope;
use crate::kernel::guard;
use crate::kernel::world::{self, Host};
use proofmark_hooks::{Errno, MapOptions, Mappings, RealMap};
use std::io::{self, ErrorKind};
use std::mem::take;
use std::ops::Range;
use std::sync::Arc;

/// Adjacent pages of a file. As on Linux, they keep it open.
#[derive(Clone)]
pub(super) struct Mapping {
    /// Never empty, and disjoint from those of the other mappings.
    pub(super) addresses: Range<usize>,
    file: Arc<File>,
    offset: u64,
    is_shared: bool,
}

impl Mappings for Kernel {
    fn map_file(&self, descriptor: i32, how: MapOptions, map: &mut RealMap<'_>) -> io::Result<()> {
        let (host, Object::File(open)) = find(descriptor)? else { return Err(Errno::NoDevice.into()) };
        let stores = how.is_shared && how.is_writable;
        if !open.flags.read || stores && !open.flags.write {
            return Err(ErrorKind::PermissionDenied.into());
        }
        let number = open.file.inode().expect(false).map_err(|_| Errno::NoDevice)?.number;

        // LMDB's bindings keep a static table of open paths, in which parallel runs would meet.
        guard::serialise_runs();
        let addresses = map(world::with(|world| world.hosts[host].disk.mirror(number))?)?;
        world::with(|world| {
            let host = &mut world.hosts[host];
            if stores {
                host.disk.expect_stores(number);
            }
            let mapping = Mapping { addresses, file: open.file, offset: how.offset, is_shared: how.is_shared };
            host.descriptors.mappings.push(mapping);
        });
        Ok(())
    }

    fn is_mapped(&self, address: usize) -> bool {
        if world::peek(|world| world.is_dropping) == Some(true) {
            return with_host(|host| host.descriptors.former_addresses.iter().any(|range| range.contains(&address)))
                == Some(true);
        }
        !within(&(address..address + 1)).is_empty()
    }

    fn allow_stores(&self, pages: Range<usize>) -> io::Result<()> {
        for mapping in within(&pages).iter().filter(|mapping| mapping.is_shared) {
            if !mapping.file.is_writable() {
                return Err(ErrorKind::PermissionDenied.into());
            }
            with_host(|host| host.disk.expect_stores(mapping.file.inode().number));
        }
        Ok(())
    }

    fn remap(&self, old: Range<usize>, new: Range<usize>) {
        let moved = within(&(old.start..old.start + 1)).pop();
        self.unmap(old);
        self.unmap(new.clone());
        if let Some(moved) = moved {
            with_host(|host| host.descriptors.mappings.push(Mapping { addresses: new, ..moved }));
        }
    }

    fn unmap(&self, pages: Range<usize>) {
        if within(&pages).is_empty() {
            return;
        }
        with_host(|host| {
            let mappings = &mut host.descriptors.mappings;
            for mapping in take(mappings) {
                mappings.extend(mapping.part(&(0..pages.start)));
                mappings.extend(mapping.part(&(pages.end..usize::MAX)));
            }
        });
    }

    fn sync_pages(&self, pages: Range<usize>) -> io::Result<()> {
        let Some(host) = super::host().transpose()? else { return Ok(()) };
        for Mapping { addresses, file, offset, is_shared } in within(&pages) {
            if is_shared && file.is_writable() {
                let range = offset..offset + addresses.len() as u64;
                files::sync(host, &file, &SyncScope::Range { range, with_inode: false })?;
            }
        }
        Ok(())
    }
}

impl Mapping {
    /// Returns the part within some addresses, unless that is empty.
    fn part(&self, wanted: &Range<usize>) -> Option<Self> {
        let addresses = self.addresses.start.max(wanted.start)..self.addresses.end.min(wanted.end);
        if addresses.is_empty() {
            return None;
        }
        let offset = self.offset + (addresses.start - self.addresses.start) as u64;
        Some(Self { addresses, offset, ..self.clone() })
    }
}

/// Returns the parts of the caller's mappings within some addresses. Allocates only if there are any.
fn within(addresses: &Range<usize>) -> Vec<Mapping> {
    with_host(|host| host.descriptors.mappings.iter().filter_map(|mapping| mapping.part(addresses)).collect())
        .unwrap_or_default()
}

/// Returns `None` unless a host is the caller. Takes no lock, since an allocator may call it at any time.
fn with_host<R>(function: impl FnOnce(&mut Host) -> R) -> Option<R> {
    world::peek(|world| Some(function(&mut world.hosts[world.current?])))?
}
