/** Hands a file over to the reader. */
export function download(name: string, content: string | Blob): void {
  const blob = typeof content === "string" ? new Blob([content], { type: typeOf(name) }) : content;
  const url = URL.createObjectURL(blob);
  const link = document.createElement("a");
  link.href = url;
  link.download = name;
  document.body.append(link);
  link.click();
  link.remove();
  // The browser has begun to read it by then, and must not lose it before.
  setTimeout(() => URL.revokeObjectURL(url), 60_000);
}

function typeOf(name: string): string {
  const types: { [extension: string]: string } = {
    svg: "image/svg+xml",
    md: "text/markdown;charset=utf-8",
    json: "application/json",
    html: "text/html;charset=utf-8",
  };
  return types[name.split(".").at(-1) ?? ""] ?? "text/plain;charset=utf-8";
}
