import { svelte } from "@sveltejs/vite-plugin-svelte";
import { createHash } from "node:crypto";
import { defineConfig, type Plugin } from "vite";

/** Joins the script and the style sheet into one page, whose policy allows only those. Rust adds the data. */
const onePage: Plugin = {
  name: "one-page",
  enforce: "post",
  generateBundle(_, bundle) {
    let script = "";
    let style = "";
    for (const [name, file] of Object.entries(bundle)) {
      if (file.type === "chunk") script += file.code.replaceAll("</script", "<\\/script");
      else style += String(file.source);
      delete bundle[name];
    }
    const hash = (text: string) => `'sha256-${createHash("sha256").update(text).digest("base64")}'`;
    const policy = `default-src 'none'; base-uri 'none'; script-src ${hash(script)}; style-src ${hash(style)}`;
    const source = `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="${policy}">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>History</title>
<style>${style}</style>
</head>
<body>
<noscript>This page needs JavaScript.</noscript>
<script type="application/json" id="history">@DATA@</script>
<script>${script}</script>
</body>
</html>
`;
    this.emitFile({ type: "asset", fileName: "page.html", source });
  },
};

// The page of a checked history.
export default defineConfig({
  plugins: [svelte(), onePage],
  publicDir: false,
  build: {
    target: "es2022",
    outDir: "../../history/dist",
    emptyOutDir: true,
    cssCodeSplit: false,
    lib: { entry: "src/history/main.ts", formats: ["iife"], name: "historyPage" },
  },
});
