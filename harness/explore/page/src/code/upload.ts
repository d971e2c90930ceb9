/** The first two bytes of gzip, and the two byte-order marks of UTF-16. */
const BINARY = ["31,139", "255,254", "254,255"];

/** Returns the text of a trace file. Gzip and UTF-16 become a data URL, which the server decodes like any file. */
export async function traceText(file: File): Promise<string> {
  const start = new Uint8Array(await file.slice(0, 2).arrayBuffer());
  if (!BINARY.includes(start.join())) return file.text();
  return new Promise((resolve, reject) => {
    const reader = new FileReader();
    reader.onload = () => resolve(reader.result as string);
    reader.onerror = () => reject(reader.error);
    reader.readAsDataURL(new Blob([file], { type: "application/octet-stream" }));
  });
}
