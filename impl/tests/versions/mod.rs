//! Changed types never misread old bytes: a node migrates its state through the user's function, or refuses.

mod cluster;
mod machines;
mod refusals;
mod schemas;
mod upgrades;
