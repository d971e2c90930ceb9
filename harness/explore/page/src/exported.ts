import { mount } from "svelte";
import App from "./App.svelte";
import PicturePage from "./PicturePage.svelte";
import { recordedIn, recordedServer } from "./recorded";
import RunPage from "./RunPage.svelte";
import "./style.css";

const recorded = recordedIn(document);
const target = document.getElementById("app") ?? document.body;
// A run of the code has no picture, so a report hides its frame.
if (location.hash === "#picture" && (recorded === null || "run" in recorded))
  parent.postMessage({ pictureHeight: 0 }, "*");
else if (recorded === null) target.textContent = "This page has no data.";
else if ("run" in recorded) mount(RunPage, { target, props: recorded });
else if (location.hash === "#picture") mount(PicturePage, { target, props: { recorded } });
else mount(App, { target, props: { server: recordedServer(recorded), recorded } });
