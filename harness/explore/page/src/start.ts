/** Where a page begins, and how its address keeps up with it. */

import type { Recorded } from "./recorded";
import { wordsOf } from "./server";
import type { Session } from "./session.svelte";
import type { Ui } from "./ui.svelte";

/** The link to the start page, which works with any server. */
export const START_PAGE = "start";

/** What this page last wrote into its address, to tell it from a link that is opened. */
let written = "";
/** What had been opened when the address was last written: what is opened afterwards gets an entry of its own. */
let entry = 0;
/** How many links are being followed: meanwhile what is shown is not yet what the address names. */
let following = 0;
/** Links open in order, so that a slow one cannot replace a later one. One that is outdated by its turn is skipped. */
let lastLink: Promise<void> = Promise.resolve();
/** What a link that fits no longer led to. The link stays in the address until the reader does something. */
let refused: readonly unknown[] | null = null;

/** Opens what the address names; where it names nothing, or nothing that can be followed, the start. */
export async function begin(session: Session, ui: Ui, recorded: Recorded | null): Promise<void> {
  written = location.hash.slice(1);
  try {
    ui.models = await session.server.models(new URLSearchParams(written).get("model") ?? "");
  } catch (error) {
    session.notice = { kind: "bad", text: wordsOf(error) };
    return;
  }
  if (recorded) return showRecorded(session, recorded);
  window.addEventListener("hashchange", () => {
    if (hasNewLink()) void open(session, ui);
  });
  await open(session, ui);
}

/** Fetches the list of all models and systems, unless the page has it. */
export async function loadAllModels(session: Session, ui: Ui): Promise<void> {
  if (ui.hasAllModels) return;
  try {
    ui.models = await session.server.models();
    ui.hasAllModels = true;
  } catch (error) {
    session.notice = { kind: "bad", text: wordsOf(error) };
    ui.show(null);
  }
}

/** Whether the address holds a link that the page has neither written nor begun to follow. */
function hasNewLink(): boolean {
  return location.hash.slice(1) !== written;
}

/** An export opens with what was recorded, at its start. */
export async function showRecorded(session: Session, { counterexample, case: model, path }: Recorded): Promise<void> {
  if (counterexample) {
    await session.openCounterexample(() => Promise.resolve(counterexample), null);
    return;
  }
  await session.open({ model: model.model });
  await session.append(path);
  await session.along(-Infinity);
}

async function open(session: Session, ui: Ui): Promise<void> {
  refused = null;
  session.search.cancel();
  const hash = location.hash.slice(1);
  written = hash;
  following += 1;
  lastLink = lastLink.then(() => (hash === written ? followOrStart(session, ui, hash) : undefined));
  await lastLink;
  following -= 1;
  entry = session.opened;
  refused = session.notice ? shownBy(session) : null;
}

async function followOrStart(session: Session, ui: Ui, hash: string): Promise<void> {
  if (await showStartPage(session, ui, hash)) return;

  const isFromStartPage = ui.startPage !== null;
  ui.startPage = null;
  if (await session.followHash(hash)) {
    // A link to a story opens it paused, but a click on the start page means "play".
    if (isFromStartPage && session.counterexample?.story && !new URLSearchParams(hash).has("tree"))
      session.playing = true;
    return;
  }

  const refusal = session.notice;
  const start = ui.models?.start;
  if (!start) return;
  const { counterexample, ...asked } = start;
  const named = new URLSearchParams(hash).get("model");
  if (named !== null) await loadAllModels(session, ui);
  const known = ui.models?.models.some((m) => m.name === named);
  if (named !== null && known && refusal) await session.open({ model: named });
  else if (counterexample === null) await session.open(asked);
  else await session.openCounterexample(() => session.server.counterexample(counterexample), counterexample);
  if (refusal) session.notice = refusal;
}

/** Shows the start page if the link names it, or if there is no link and the program was given no model. */
async function showStartPage(session: Session, ui: Ui, hash: string): Promise<boolean> {
  if (hash !== "" && hash !== START_PAGE) return false;
  try {
    const { is_default, models } = await session.server.startPage();
    if (hash === "" && !is_default) return false;

    session.playing = false;
    ui.show(null);
    ui.startPage = models;
    return true;
  } catch (error) {
    session.notice = { kind: "bad", text: wordsOf(error) };
    return hash === START_PAGE;
  }
}

/**
 * Writes the link into the address once the reader has come to rest: browsers refuse many writes in a row. Steps change
 * the entry of the history, and what is opened gets a new one.
 */
export function keepLink(session: Session, ui: Ui): (() => void) | undefined {
  void [shownBy(session), session.opened];
  if (!session.model || session.server.recorded || ui.startPage) return;
  const timer = setTimeout(async () => {
    const shown = shownBy(session);
    if (following > 0) return;
    if (refused?.every((value, i) => value === shown[i])) return;
    refused = null;
    const link = await session.link();
    // The address changes before `hashchange` fires. Writing in between would lose the new link.
    if (following > 0 || hasNewLink()) return;
    if (session.opened > entry) history.pushState(null, "", `#${link}`);
    else history.replaceState(history.state, "", `#${link}`);
    entry = session.opened;
    written = location.hash.slice(1);
  }, 120);
  return () => clearTimeout(timer);
}

/** All that a link holds. */
function shownBy(session: Session): readonly unknown[] {
  const { model, tree, cursor, pin, bookmarks, tab, watched, counterexample } = session;
  return [model, tree, cursor, pin, bookmarks, tab, watched, counterexample];
}
