/**
 * The server's token. It arrives in the printed address, and all tabs of the browser then share it. The browser keeps it
 * for this host and port only, whereas it would send a cookie to every port of the host.
 */

const KEY = "token";

/** The token, if the browser refuses to store it. */
let unstored: string | null = null;

/** Moves a token from the page's address into the browser's storage, and returns whether there was one. */
export function takeToken(): boolean {
  const hash = new URLSearchParams(location.hash.slice(1));
  const given = hash.get(KEY);
  if (given === null) return false;

  try {
    localStorage.setItem(KEY, given);
  } catch {
    unstored = given;
  }
  hash.delete(KEY);
  history.replaceState(null, "", `${location.pathname}${location.search}#${hash}`);
  return true;
}

/** Returns the latest token that any tab has got, so an open tab continues with a restarted server. */
export function currentToken(): string | null {
  try {
    return unstored ?? localStorage.getItem(KEY);
  } catch {
    return null;
  }
}
