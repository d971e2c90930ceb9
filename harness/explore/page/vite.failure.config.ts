import { onePageConfig } from "./vite.one-page.ts";

// The page of a failed test.
export default onePageConfig({
  title: "Failed test",
  id: "failure",
  entry: "src/failure_page/main.ts",
  outDir: "../../engine/dist",
});
