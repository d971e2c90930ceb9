import { svelte } from "@sveltejs/vite-plugin-svelte";
import { createHash } from "node:crypto";
import { defineConfig, type Plugin, type UserConfig } from "vite";

interface Options {
  title: string;
  /** The ID of the element with the data. */
  id: string;
  entry: string;
  outDir: string;
}

/** Returns the configuration that builds a page as the single file `page.html`. */
export function onePageConfig({ title, id, entry, outDir }: Options): UserConfig {
  return defineConfig({
    plugins: [svelte(), onePage(title, id)],
    publicDir: false,
    build: {
      target: "es2022",
      outDir,
      emptyOutDir: true,
      cssCodeSplit: false,
      lib: { entry, formats: ["iife"], name: `${id}Page` },
    },
  });
}

/** Joins the script and the style sheet into one page, whose policy allows only those. Rust adds the data. */
const onePage = (title: string, id: string): Plugin => ({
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
<title>${title}</title>
<style>${style}</style>
</head>
<body>
<noscript>This page needs JavaScript.</noscript>
<script type="application/json" id="${id}">@DATA@</script>
<script>${script}</script>
</body>
</html>
`;
    this.emitFile({ type: "asset", fileName: "page.html", source });
  },
});
