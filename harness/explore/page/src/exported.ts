import { mount } from "svelte";
import App from "./App.svelte";
import { recordedIn, recordedServer } from "./recorded";
import RunPage from "./RunPage.svelte";
import "./style.css";

const recorded = recordedIn(document);
const target = document.getElementById("app") ?? document.body;
if (recorded === null) target.textContent = "This page has no data.";
else if ("run" in recorded) mount(RunPage, { target, props: recorded });
else mount(App, { target, props: { server: recordedServer(recorded), recorded } });
