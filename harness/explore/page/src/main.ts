import { mount } from "svelte";
import App from "./App.svelte";
import { httpServer } from "./http";
import "./style.css";
import { takeToken } from "./token";

takeToken();
// A browser does not load the page again if only the hash differs, but the token may be that of another server.
window.addEventListener("hashchange", () => {
  if (takeToken()) location.reload();
});
mount(App, { target: document.body, props: { server: httpServer() } });
