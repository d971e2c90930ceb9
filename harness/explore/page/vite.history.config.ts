import { onePageConfig } from "./vite.one-page.ts";

// The page of a checked history.
export default onePageConfig({
  title: "History",
  id: "history",
  entry: "src/history/main.ts",
  outDir: "../../history/dist",
});
