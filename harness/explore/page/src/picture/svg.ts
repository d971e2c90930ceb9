/** Converts Stateright's `as_svg` to an image, in which a browser runs no script and loads nothing. */

/** Styles for the classes of an `ActorModel`'s drawing, which relies on the style sheet of Stateright's page. */
const ACTOR_STYLES = `
  :root { font-family: sans-serif }
  .svg-actor-label { font-size: 13px; font-weight: bold }
  .svg-actor-timeline { stroke: #8a8f96 }
  .svg-event-label { font-size: 12px; stroke: white; stroke-width: 3px; paint-order: stroke }
  .svg-event-line, .svg-event-shape { fill: #8ab8f2; stroke: #1f57a6 }`;
/** A label of an `ActorModel`, into which Stateright writes `Debug` text without escaping it. */
const ACTOR_LABEL = /(class='svg-(?:actor|event)-label'>)(.*)(?=<\/text>$)/gm;
/** Inline styles and event handlers, which the page's content security policy refuses even during parsing. */
const REFUSED = /style|\bon[a-z]+/gi;
/** A prefix that hides their names from the parser. */
const INERT = "proofmark-inert-";

/** Returns a `data:` URL of the drawing, or null if the text has no `svg` element. */
export function imageOf(svg: string): string | null {
  const escaped = svg.replace(
    ACTOR_LABEL,
    (_, tag: string, text: string) => tag + text.replaceAll("&", "&amp;").replaceAll("<", "&lt;"),
  );

  // Stateright's page reads the text as HTML, which forgives `viewbox` and a missing `xmlns`. An image must be XML.
  // The parsed document is inert, and no part of it enters the page.
  const parsed = new DOMParser().parseFromString(escaped.replace(REFUSED, `${INERT}$&`), "text/html");
  const root = parsed.querySelector("svg");
  if (root === null) return null;

  const styles = parsed.createElementNS(root.namespaceURI, `${INERT}style`);
  styles.textContent = ACTOR_STYLES;
  root.prepend(styles);

  const xml = new XMLSerializer().serializeToString(root).replaceAll(INERT, "");
  return `data:image/svg+xml,${encodeURIComponent(xml)}`;
}
